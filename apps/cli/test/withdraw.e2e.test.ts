// Tokens are listed and withdrawn, each step in a process of its own.

import assert from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { runMyelin, startMyelin } from '@myelin/fixtures/command/run-myelin'
import { createAgent } from '@myelin/node'
import { freePort } from '@myelin/testkit'

const slow = { tags: ['slow'] }
const cwd = mkdtempSync(join(tmpdir(), 'myelin-withdraw-'))
after(() => rmSync(cwd, { recursive: true, force: true }))
const run = (line: string) => runMyelin(line.split(' '), { cwd })

async function json(line: string) {
  const { code, stdout, stderr } = await run(`${line} --json`)
  assert.equal(code, 0, stderr + stdout)
  return JSON.parse(stdout)
}

test('a withdrawn join token lets no agent in', slow, async () => {
  const options = { home: join(cwd, 'ann'), listen: ['/memory/withdraw'] }
  await using before = await createAgent(options)
  const [byText, kept] = [await before.invite(), await before.invite()]
  assert.equal(await before.security.withdraw(byText), true)
  await before.close()
  const { id, token } = await json('invite --home ann --role worker --address /memory/withdraw')
  assert.match((await run('invite --home ann --list')).stdout, new RegExp(`${id} +worker`))
  await json(`invite --home ann --withdraw ${id}`)
  const again = await run(`invite --home ann --withdraw ${token}`)
  assert.match(again.stderr, /no unused token/)
  assert.ok(!again.stderr.includes(token))
  await using ann = await createAgent(options)
  await using bob = await createAgent({})
  for (const one of [byText, token]) await assert.rejects(bob.join(one))
  await bob.join(kept)
  assert.deepEqual(ann.security.invitations(), [])
})

test('a withdrawn token of an authority gets no certificate', slow, async () => {
  const at = `127.0.0.1:${await freePort()}`
  await json('ca init')
  await json('ca intermediate europe')
  for (const name of ['lost', 'kept'])
    writeFileSync(join(cwd, name), (await json(`ca token ${name} --at https://${at}`)).token)
  await using server = startMyelin(['ca', 'serve', '--http', '127.0.0.1:0', '--https', at], { cwd })
  await server.line(/https:/)
  const [{ id, name }] = (await json('ca token --list')).tokens
  assert.equal(name, 'lost')
  await json(`ca token --withdraw ${id}`)
  assert.match((await run('ca enrol lost --name lost')).stderr, /token_unknown/)
  await json('ca enrol kept --name kept')
  writeFileSync(join(cwd, 'spare'), (await json(`ca token kept --at https://${at}`)).token)
  assert.equal((await json('ca revoke kept --reason keyCompromise')).withdrawn, 1)
  assert.match((await run('ca enrol spare --name spare')).stderr, /token_unknown/)
  assert.deepEqual((await json('ca token --list')).tokens, [])
})
