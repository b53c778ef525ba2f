// "myelin ca token --names": tokens for many agents with one command.

import assert from 'node:assert/strict'
import { X509Certificate } from 'node:crypto'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { runMyelin, startMyelin } from '@myelin/fixtures/command/run-myelin'
import { freePort } from '@myelin/testkit'

const cwd = mkdtempSync(join(tmpdir(), 'myelin-tokens-'))
after(() => rmSync(cwd, { recursive: true, force: true }))
const run = (line: string) => runMyelin(line.split(' '), { cwd })

test('one command creates 10,000 tokens, each for its own name', { tags: ['slow'] }, async () => {
  const at = `127.0.0.1:${await freePort()}`
  const create = (text: string) => {
    writeFileSync(join(cwd, 'names'), text)
    return run(`ca token --names names --at https://${at}`)
  }
  await run('ca init')
  await run('ca intermediate europe')
  assert.match((await create('ann\nann\n')).stderr, /a name twice/)
  assert.match((await create('\n')).stderr, /no names/)
  const names = Array.from({ length: 10_000 }, (_, i) => `lab-${i}`)
  const { stdout } = await create(`${names.join('\r\n')}\r\n`)
  const lines = stdout.trim().split('\n')
  const tokens = new Map(lines.map((line) => line.split(' ') as [string, string]))
  assert.deepEqual([...tokens.keys()], names)
  await using server = startMyelin(['ca', 'serve', '--http', '127.0.0.1:0', '--https', at], { cwd })
  await server.line(/https:/)
  writeFileSync(join(cwd, 'token'), tokens.get('lab-7777') ?? '')
  assert.equal((await run('ca enrol token')).code, 0)
  assert.match(new X509Certificate(readFileSync(join(cwd, 'agent.pem'))).subject, /CN=lab-7777/)
})
