// A running daemon of 0.3.0 beside this version: agents, commands and programs refuse it, and name the upgrade.

import assert from 'node:assert/strict'
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { setTimeout } from 'node:timers/promises'
import { attachAgent, createAgent } from '@myelin/node'
import { eventually } from '@myelin/testkit'
import { bundleReleased } from '../faults/storm/released.ts'

const outdatedCommit = '4a23c4cd'
const current = join(import.meta.dirname, '../../apps/cli/src/main.ts')
const listen = '/ip4/127.0.0.1/tcp/0'
const refusal = /runs Myelin 0\.3\.0; upgrade it to 0\.4\.0 or later/

test('an agent of 0.3.0 is refused with a message that names the upgrade', {
  tags: ['slow'],
}, async (t) => {
  const bundle = await bundleReleased({}, outdatedCommit)
  if (bundle === undefined) return t.skip(`this clone lacks the commit ${outdatedCommit}`)
  const outdated = join(bundle, 'main.mjs')
  using folder = mkdtempDisposableSync(join(tmpdir(), 'myelin-'))
  const home = join(folder.path, '.myelin')
  const options = { cwd: folder.path, env: { PATH: process.env.PATH, HOME: folder.path } }
  const run = (program: string, ...words: string[]) =>
    new Promise<string>((resolve) =>
      execFile(process.execPath, [program, ...words], options, (_, stdout, stderr) =>
        resolve(stdout + stderr),
      ),
    )
  await run(outdated, 'init', '--name', 'old', '--listen', listen)
  const daemon = spawn(process.execPath, [outdated, 'up'], { ...options, stdio: 'ignore' })
  const exited = once(daemon, 'exit')
  t.after(() => daemon.kill('SIGKILL'))
  const status = async () => JSON.parse(await run(outdated, 'status', '--json'))
  await eventually(async () => (await status()).isRunning, { what: 'the old daemon' })
  const { agent: old } = await status()
  await using agent = await createAgent({
    name: 'new',
    listen: [listen],
    home: join(folder.path, 'new'),
  })
  const refusals: string[] = []
  agent.security.log.watch(
    ({ kind, detail }) => kind === 'handshake-refused' && refusals.push(`${detail}`),
  )

  await t.test('when it is called', async () => {
    const { token } = JSON.parse(await run(outdated, 'invite', '--json'))
    await assert.rejects(agent.join(token), { code: 'SESSION_VERSION', message: refusal })
  })

  await t.test('when it calls', async () => {
    await run(outdated, 'join', await agent.invite({ roles: ['member'] }))
    const printed = await run(outdated, 'request', agent.id, 'echo', 'hello')
    assert.match(printed, /SESSION_VERSION.*your Myelin 0\.3\.0 is too old; upgrade it/)
    assert.match(refusals[0] ?? '', refusal)
    assert.deepEqual(agent.peers(), [])
  })

  await t.test('mail waits on both sides, and neither calls in a hot loop', async () => {
    const { addresses } = await status()
    await assert.rejects(agent.connect(addresses[0]), { code: 'SESSION_VERSION' })
    await assert.rejects(agent.request(old, 'json', 0), { message: refusal })
    let calls = 0
    using _watch = agent.sessions.watch(({ kind }) => void (kind === 'connecting' && calls++))
    await agent.send(old, 'json', 0, { receipt: 'none' })
    await run(outdated, 'send', agent.id, 'hello', '--receipt', 'none')
    refusals.length = 0
    await setTimeout(5000)
    assert.ok(calls + refusals.length < 30, `${calls} calls, ${refusals.length} refusals`)
    assert.equal((await status()).mail.outbox, 1)
    assert.equal(agent.mail.box.stats.outbox[0]?.messages, 1)
  })

  await t.test('by programs and commands, apart from status and down', async () => {
    await assert.rejects(attachAgent({ home }), /before 0\.4\.0; upgrade it, and start it again/)
    assert.match(
      await run(current, 'peers'),
      /earlier release of Myelin; to upgrade it, stop it with/,
    )
    assert.match(await run(current, 'status'), /version +0\.3\.0; this command is/)
    assert.match(await run(current, 'down'), /stopped old/)
    await exited
  })
})
