// Commands at agents that hide: the advice of doctor, and mail that waits for mixes without a daemon.

import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { runMyelin } from '@myelin/fixtures/command/run-myelin'
import { createAgent } from '@myelin/node'
import { judgeHiddenReach } from '../src/doctor/network.ts'

test('doctor advises no plain port to an agent that hides', () => {
  const judge = (address: string, siteName?: string, isDomain = false) =>
    judgeHiddenReach([address], { isDomain, siteName })
  assert.equal(judge('/ip4/0.0.0.0/tcp/4001'), undefined)
  assert.equal(judge('/dark', undefined, true)?.state, 'ok')
  assert.equal(judge('/ip4/127.0.0.1/tcp/8080/ws/htx', 'www.example.org')?.state, 'ok')
  assert.doesNotMatch(judge('/dns/www.example.org/tcp/443/htx/CODE')?.says ?? 'CODE', /CODE/)
  assert.match(judge('/ip4/127.0.0.1/tcp/8080/ws/htx')?.mend ?? '', /htx\.name/)
})

test('a wait that only a running agent can end has a message', { tags: ['slow'] }, async (t) => {
  const home = mkdtempSync(join(tmpdir(), 'myelin-idle-'))
  t.after(() => rmSync(home, { recursive: true }))
  await using ann = await createAgent()
  await (await createAgent({ home, trust: [{ agent: ann.id }] })).close()
  const run = (...words: string[]) => runMyelin([...words, '--home', home], { cwd: home })
  await run('trust', 'add', ann.id)
  const { stderr } = await run('send', ann.id, 'data', 'hello', '--path', 'mix')
  assert.match(stderr, /the mail is stored.*start it with: myelin up/s)
  const outbox = await run('outbox')
  assert.match(outbox.stdout, /waits for the path mix/)
  const advices = [
    stderr,
    outbox.stdout,
    (await run('config', 'reload')).stderr,
    (await run('invite')).stderr,
  ]
  for (const text of advices) assert.ok(text.includes(`myelin up --home ${home}`), text)
})
