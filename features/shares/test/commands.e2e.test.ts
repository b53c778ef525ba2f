// The commands of shares, with agents that are killed.

import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import * as fs from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { test } from 'node:test'
import { isProcessRunning } from '@myelin/base/system'
import { runMyelin } from '@myelin/fixtures/command/run-myelin'
import { until } from '@myelin/fixtures/duties/machine'
import { puppetCommand } from '@myelin/fixtures/shares/line-client'
import { createAgent } from '@myelin/node'
import { eventually } from '@myelin/testkit'
import { pair } from './machines.ts'

const slow = { tags: ['slow'] }

test(
  'shares and their users outlive a kill of either agent, and no server does',
  slow,
  async () => {
    await using scene = await pair()
    const { ann, bob, beside } = scene
    await bob.up()
    const share = beside(ann, ['mcp', 'share', 'it', '--to', 'bob', '--', ...puppetCommand])
    const target = scene.opened.use(createServer((_, response) => response.end('model')))
    await once(target.listen(0, '127.0.0.1'), 'listening')
    const port = `${(target.address() as AddressInfo).port}`
    await beside(ann, [
      'port',
      'share',
      'llm',
      port,
      '--role',
      'member',
      '--description',
      'A model.',
    ]).line(/^sharing/)
    await share.line(/^sharing it with bob \(12D3/)
    assert.match(await bob.ok('offers', 'ann'), /^port +llm +A model\.$/m)
    const address = (await beside(bob, ['port', 'use', 'ann/llm']).line(/^listening/)).split(' ')[2]
    const client = scene.use()
    await client.initialize()
    const cuts = [ann, bob].map((machine) => async () => {
      await machine.kill()
      await assert.rejects(client.tool('echo'), /ann\/it: /)
      await machine.up()
    })
    const restart = () => ann.ok('down').then(() => ann.up())
    for (const cut of [...cuts, restart, () => share.kill('SIGKILL')]) {
      const { pid, lines } = await until(() => client.tool('seen'))
      assert.match(lines[0], /"initialize"/)
      assert.equal(await until(async () => (await fetch(`http://${address}`)).text()), 'model')
      const pids = [pid, (await client.tool('linger')).pid]
      await cut()
      await eventually(() => !pids.some((one) => isProcessRunning(one)))
    }
    client.output.end()
    assert.deepEqual(await once(client.child, 'exit'), [0, null])
  },
)

test(
  'without running agents both commands bring their own, and no secret reaches the server',
  slow,
  async () => {
    await using scene = await pair()
    const { ann, bob } = scene
    await ann.ok('down')
    const words = ['mcp', 'share', 'it', '--to', 'bob', '--env', 'GIVEN', '--env', 'SET=a=b']
    const environment = { GIVEN: 'yes', API_KEY: 'hidden', MYELIN_PIN: 'hidden' }
    const share = scene.beside(ann, [...words, '--', ...puppetCommand], environment)
    await share.line(/^sharing/)
    const clients = [scene.use(), scene.use()]
    const seen = await Promise.all(clients.map((client) => until(() => client.tool('seen'))))
    assert.deepEqual([seen[0].environment.GIVEN, seen[0].environment.SET], ['yes', 'a=b'])
    assert.doesNotMatch(JSON.stringify(seen), /hidden/)
    await bob.up()
    await bob.ok('offers', 'ann')
    // They give way to the agent that has started, and get new servers.
    await eventually(() => !seen.some(({ pid }) => isProcessRunning(pid)))
    for (const client of clients) seen.push(await client.tool('seen'))
    clients[0]?.child.kill('SIGTERM')
    assert.deepEqual(await once(clients[0]!.child, 'exit'), [0, null])
    share.kill('SIGINT')
    assert.equal(await share.exit, 0)
    assert.ok(!seen.some(({ pid }) => isProcessRunning(pid)))
    const unknown = await ann.run('port', 'share', 'it', '1', '--to', 'nobody')
    assert.deepEqual([unknown.code, /nobody/.test(unknown.stderr)], [1, true])
  },
)

test('file send says which links it has kept, and what it has excluded', slow, async () => {
  await using scene = await pair()
  const { ann, bob } = scene
  await scene
    .beside(ann, ['file', 'receive', 'in', '--from', 'bob', '--quota', '1MB'])
    .line(/^sharing/)
  const project = join(bob.folder, 'p')
  fs.mkdirSync(project)
  for (const name of ['a', '1.log', '2.log', '3.log', '4.log'])
    fs.writeFileSync(join(project, name), 'a')
  fs.symlinkSync('a', join(project, 'link'))
  const said = await bob.ok(
    ...'file send ann p --links keep --exclude *.log --exclude x/'.split(' '),
  )
  assert.match(
    said,
    /^excluded by \*\.log: p\/1\.log, p\/2\.log, p\/3\.log and 1 more\nexcluded by x\/: nothing\nsent 1 file, 1 link, 1 bytes/,
  )
})

test('file send exits with 1 if it leaves out the home of another agent', slow, async () => {
  await using scene = await pair()
  const { ann, bob } = scene
  await scene
    .beside(ann, ['file', 'receive', 'in', '--from', 'bob', '--quota', '1MB'])
    .line(/^sharing/)
  fs.mkdirSync(join(bob.folder, 'p'))
  fs.writeFileSync(join(bob.folder, 'p/a'), 'a')
  await (await createAgent({ home: join(bob.folder, 'p/other') })).close()
  const { code, stdout } = await bob.run('file', 'send', 'ann', 'p')
  assert.deepEqual([code, /left out p\/other/.test(stdout)], [1, true])
  await bob.ok('file', 'send', 'ann', 'p', '--exclude', 'other')
})

test('a transfer goes on after a kill of either side', slow, async () => {
  await using scene = await pair()
  const { ann, bob, beside } = scene
  await beside(ann, ['file', 'receive', 'in', '--from', 'bob', '--quota', '2GB']).line(/^sharing/)
  fs.writeFileSync(join(bob.folder, 'model'), 'weights')
  fs.truncateSync(join(bob.folder, 'model'), 1e9)
  const arrived = (bytes: number) =>
    eventually(() =>
      fs
        .globSync(join(ann.folder, 'in/.myelin-partial/*/0'))
        .some((path) => fs.statSync(path).size > bytes),
    )
  const words = ['file', 'send', 'ann', 'model', '--json']
  bob.start(...words)
  await arrived(1e8)
  await bob.kill()
  await bob.up()
  const sending = bob.run(...words)
  for (const [machine, bytes] of [
    [ann, 3e8],
    [bob, 5e8],
  ] as const) {
    await arrived(bytes)
    await machine.kill()
    await machine.up()
  }
  const { stdout, stderr } = await sending
  const { folder, resumedBytes } = JSON.parse(stdout)
  assert.ok(resumedBytes > 5e8, stdout + stderr)
  const same = spawn('cmp', [join(ann.folder, 'in', folder, 'model'), join(bob.folder, 'model')])
  assert.deepEqual(await once(same, 'exit'), [0, null])
})

test(
  'wrong command lines are refused before an agent starts, and quote no secret',
  slow,
  async () => {
    const refusals = {
      'mcp share it': /either a command/,
      'mcp share a/b -- sh': /no name for a share/,
      'mcp share it --env MYELIN_PASSPHRASE -- sh': /no variable of Myelin/,
      'mcp share it --env UNSET -- sh': /UNSET is not set/,
      'mcp share it --url ftp://hunter2': /must begin with http/,
      'mcp share it --url http://127.0.0.1 --header hunter2': /Name: value/,
      'mcp share it --url http://127.0.0.1 --header A:$MYELIN_PASSPHRASE': /no variable of Myelin/,
      'mcp use ann': /PEER\/NAME/,
      'port share it 0': /TARGET must be/,
      'file receive in': /--quota 20GB/,
      'file send ann x --links copy': /keep.*follow/,
      'file send ann x --exclude /': /needs a pattern/,
    }
    for (const [line, says] of Object.entries(refusals)) {
      const { code, stderr } = await runMyelin(line.split(' '), {
        environment: { MYELIN_PASSPHRASE: 'hunter2' },
      })
      assert.match(stderr, says)
      assert.deepEqual([code, stderr.includes('hunter2')], [2, false])
    }
  },
)

test(
  'commands that start at once share one agent, and a use that never connects ends with 1',
  slow,
  async () => {
    await using scene = await pair()
    const { ann, bob } = scene
    await ann.ok('down')
    const shares = ['a', 'b', 'c'].map((name) =>
      scene.beside(ann, ['port', 'share', name, '1', '--to', 'bob']),
    )
    await Promise.all(shares.map((share) => share.line(/^sharing/)))
    assert.equal((await bob.ok('offers', 'ann')).match(/^port/gm)?.length, 3)
    assert.equal((await ann.run('status')).stdout.match(/port\/[abc]/g)?.length, 3)
    const client = scene.use()
    await assert.rejects(client.tool('echo'), /no tool server/)
    client.output.end()
    assert.deepEqual(await once(client.child, 'exit'), [1, null])
  },
)

test('the first call after an outage works, however many have failed', slow, async () => {
  await using scene = await pair()
  const { ann, bob } = scene
  await bob.up()
  await ann.ok('down')
  const client = scene.use()
  // It makes more attempts than the circuit of a peer allows.
  assert.doesNotMatch((await client.initialize()).error.message, /CIRCUIT_OPEN/)
  await scene
    .beside(ann, ['mcp', 'share', 'it', '--to', 'bob', '--', ...puppetCommand])
    .line(/^sharing/)
  await client.tool('echo')
})
