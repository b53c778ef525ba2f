// A tool server as a process, between whole agents.

import assert from 'node:assert/strict'
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { isProcessRunning } from '@myelin/base/system'
import { runMyelin } from '@myelin/fixtures/command/run-myelin'
import { type LineClient, puppetCommand } from '@myelin/fixtures/shares/line-client'
import { jsonType } from '@myelin/node'
import { eventually } from '@myelin/testkit'
import { shares } from '../src/feature/index.ts'
import { type Scene, shareScene } from './scene.ts'

const slow = { tags: ['slow'] }
const gone = (...pids: number[]) => eventually(() => !pids.some((pid) => isProcessRunning(pid)))
const seenBy = async (client: LineClient) =>
  (await client.tool('seen')).lines.map((line: string) => JSON.parse(line))
const lineOf = (message: object) => `${JSON.stringify({ jsonrpc: '2.0', ...message })}\n`

/** Resolves when the server has a call that it does not answer yet. */
async function hold({ root }: Scene, client: LineClient) {
  const { pid } = await client.tool('seen')
  const log = join(root, `held-${pid}`)
  const answer = client.request('tools/call', { name: 'hold', arguments: { log } })
  await eventually(() => existsSync(log))
  return { pid, log, answer }
}

test('a share is for the named peers and roles, and for nobody by default', async () => {
  await using scene = await shareScene()
  const [bob, eva] = [scene.use(), scene.use(scene.eva)]
  const refused = /offers you no tool server "it".*the call was not sent/
  const unnamed = await scene.sharePuppet({ peers: [] })
  await assert.rejects(bob.tool('echo'), refused)
  await assert.rejects(scene.sharePuppet(), /shared already/)
  await unnamed.stop()
  await assert.rejects(scene.sharePuppet({ roles: ['wroker'] }), /no role "wroker"/)
  await scene.sharePuppet({ peers: [], roles: ['worker'], tools: ['echo'] })
  assert.deepEqual(await bob.tool('echo', { text: 'ü' }), { text: 'ü' })
  await assert.rejects(bob.tool('seen'), /no such tool/)
  await assert.rejects(eva.tool('echo'), refused)
})

test('the server gets the checked message, and the client only messages', slow, async () => {
  await using scene = await shareScene()
  const { events } = await scene.sharePuppet({ environment: { ONE: '1' } })
  const client = scene.use()
  const head = '{"jsonrpc":"2.0","id":"x","method":"tools/call","params":{'
  const tail = '"name":"echo","arguments":{"n":12345678901234567891,"f":1.0}},"more":1}'
  client.output.write(`${head}"name":"linger",\r${tail}\r\n\n[]\nno json\n`)
  await client.tool('print', {
    out: 'Starting…\n{"id":0,"msg":"saved"}\n',
    error: `secret\n${'x'.repeat(1e6)}`,
  })
  const { lines, environment, folder } = await client.tool('seen')
  assert.equal(lines[0], head + tail)
  // Node.js passes this variable on to every process while it measures coverage.
  delete environment.NODE_V8_COVERAGE
  assert.deepEqual([Object.keys(environment), folder], [['ONE', '_MYELIN_COMMAND'], scene.root])
  assert.deepEqual(
    client.unread.map(({ id, error }) => error?.code ?? id),
    [-32600, -32700, 'x'],
  )
  await eventually(() =>
    ['secret', 'Starting…'].every((line) => events.some(({ text }) => text === line)),
  )
  const text = 'é'.repeat(8 * 2 ** 20 - 100)
  assert.ok((await client.tool('echo', { text })).text === text)
  await assert.rejects(client.tool('echo', { text, more: text }), /at most 16777216 bytes/)
  const large = { text: 'x'.repeat(5e6) }
  await Promise.all(Array.from({ length: 6 }, () => client.tool('echo', large)))
})

test(
  'after a break, an open call fails once, and the next finds its session as it was',
  slow,
  async () => {
    await using scene = await shareScene()
    await scene.sharePuppet()
    const client = scene.use()
    assert.match((await client.request('server/discover')).error.message, /ended with code 3/)
    await client.initialize()
    await client.request('logging/setLevel', { level: 'debug' })
    for (const uri of ['a:1', 'a:2']) await client.request('resources/subscribe', { uri })
    await client.request('resources/unsubscribe', { uri: 'a:1' })
    const breaks = [
      (pid: number) => process.kill(pid, 'SIGKILL'),
      () => scene.ann.disconnect(scene.bob.id),
    ]
    for (const cut of breaks) {
      const { pid, log, answer } = await hold(scene, client)
      await cut(pid)
      assert.match((await answer).error.message, /^ann\/it: .*may have run, and is not repeated/)
      const seen = await seenBy(client)
      assert.deepEqual(
        seen.map(({ method }: { method: string }) => method).join(' '),
        'initialize notifications/initialized logging/setLevel resources/subscribe tools/call',
      )
      assert.deepEqual(client.unread.splice(0), [
        { jsonrpc: '2.0', method: 'notifications/tools/list_changed' },
        { jsonrpc: '2.0', method: 'notifications/resources/updated', params: { uri: 'a:2' } },
      ])
      assert.equal(readFileSync(log, 'utf8'), 'held\n')
      await gone(pid)
    }
  },
)

test(
  'a subscription of revision 2026-07-28 goes on after a break, without a call',
  slow,
  async () => {
    await using scene = await shareScene()
    await scene.sharePuppet()
    const client = scene.use()
    const notifications = { toolsListChanged: true }
    client.send({ id: 'l', method: 'subscriptions/listen', params: { notifications } })
    await client.take(({ method }) => method === 'notifications/subscriptions/acknowledged')
    process.kill((await client.tool('seen')).pid)
    const changed = await client.take(({ method }) => method === 'notifications/tools/list_changed')
    assert.deepEqual(changed.params._meta, { 'io.modelcontextprotocol/subscriptionId': 'l' })
    assert.deepEqual([(await seenBy(client))[0].id, client.unread], ['l', []])
  },
)

test('a message above the limit fails only its call, and the server stays', slow, async () => {
  await using scene = await shareScene()
  const { events } = await scene.sharePuppet()
  const client = scene.use()
  const { pid, answer } = await hold(scene, client)
  const around = (start: string, end: string) => ({ start: `{"jsonrpc":"2.0",${start}`, end })
  const flood = (parts: object, id?: string) =>
    client.request('tools/call', { name: 'flood', arguments: parts }, id)
  const large = await flood(around('"result":{"id":0,"text":"', '"},"id":"large"}'), 'large')
  assert.match(large.error.message, /was answered, but a message can have at most 16777216 bytes/)
  await flood(around('"method":"a","params":{"text":"', '"}}'))
  await flood(around('"method":"a","params":{"text":"', '"},"id":"q"}'))
  await flood({ start: 'no message', end: '' })
  const last = (await seenBy(client)).find(({ id }: { id: unknown }) => id === 'q')
  assert.equal(last.error.code, -32600)
  process.kill(pid, 'SIGUSR2')
  assert.deepEqual([(await answer).result, client.unread], [{ secret: true }, []])
  assert.equal(events.filter(({ text }) => /was dropped/.test(text)).length, 3)
})

test('a handshake waits until the share is back', slow, async () => {
  await using scene = await shareScene()
  const other = await scene.sharePuppet({ peers: [] })
  const greeting = scene.use(scene.bob, 30_000).initialize()
  await eventually(() => other.events.filter(({ event }) => event === 'failed').length > 1)
  await other.stop()
  await scene.sharePuppet()
  assert.equal((await greeting).result.protocolVersion, '2025-06-18')
})

test('a late answer to a dead server does not pass for one to the next', slow, async () => {
  await using scene = await shareScene()
  await scene.sharePuppet()
  const client = scene.use()
  const ask = async () => {
    await client.tool('print', { out: lineOf({ id: 0, method: 'elicitation/create' }) })
    return (await client.take(({ method }) => method === 'elicitation/create')).id
  }
  assert.equal(await ask(), 0)
  process.kill((await client.tool('seen')).pid)
  await client.take(({ params }) => params?.requestId === 0)
  const id = await ask()
  client.send({ id: 0, result: { action: 'accept' } })
  client.send({ id, result: { action: 'decline' } })
  assert.deepEqual((await seenBy(client)).slice(1, -1), [
    { jsonrpc: '2.0', id: 0, result: { action: 'decline' } },
  ])
})

test('a peer that is removed, or loses its role, in mid-call gets no answer', slow, async () => {
  for (const isRemoved of [true, false]) {
    await using scene = await shareScene()
    await scene.sharePuppet({ peers: [], roles: ['worker'] })
    const client = scene.use()
    const { pid, answer } = await hold(scene, client)
    const agent = scene.bob.id
    if (isRemoved) await scene.ann.trust.remove(agent)
    else await scene.at(scene.ann).call('trust-add', { agent, roles: ['member'] })
    if (isProcessRunning(pid)) process.kill(pid, 'SIGUSR2')
    assert.match((await answer).error?.message, /may have run/)
    await assert.rejects(client.tool('echo'), /was not sent/)
    await gone(pid)
  }
})

test('each connection has a process, these are bounded, and none is left', slow, async () => {
  await using scene = await shareScene()
  const command = ['/bin/sh', '-c', '"$@"; true', 'sh', ...puppetCommand]
  const share = await scene.sharePuppet({ command, connectionsMax: 2 })
  const clients = [scene.use(), scene.use()]
  const pids: number[] = []
  for (const client of clients)
    for (const tool of ['seen', 'linger']) pids.push((await client.tool(tool)).pid)
  assert.equal(new Set(pids).size, 4)
  await assert.rejects(scene.use().tool('echo'), /takes 2 connections of one peer/)
  const last = clients[0]!.tool('echo', { is: 'answered' })
  clients[0]!.output.end()
  assert.deepEqual(await last, { is: 'answered' })
  await clients[0]!.ended
  await gone(...pids.slice(0, 2))
  assert.ok(pids.slice(2).every((pid) => isProcessRunning(pid)))
  await share.stop()
  await gone(...pids)
})

test('the audit log has each call with its caller, and no argument', slow, async () => {
  await using scene = await shareScene({ hasHome: true, audit: { mode: 'required' } })
  await scene.sharePuppet({ tools: ['echo'] })
  const client = scene.use()
  await client.tool('echo', { text: 'confidential' })
  await assert.rejects(scene.use(scene.eva).tool('echo'))
  await assert.rejects(client.tool('seen'))
  const { stdout } = await runMyelin([
    'audit',
    'show',
    '--json',
    '--home',
    join(scene.root, 'ann/home'),
  ])
  const found = stdout.match(/\{[^{}]*"share":[^{}]*\}/g)!.map((entry) => JSON.parse(entry))
  assert.deepEqual(
    found.map(({ event, peer_id, method, name }) => [event, peer_id, method, name]),
    [
      ['connected', scene.bob.id, '', ''],
      ['called', scene.bob.id, 'tools/call', 'echo'],
      ['refused', scene.eva.id, '', ''],
      ['refused', scene.bob.id, 'tools/call', 'seen'],
    ],
  )
  assert.doesNotMatch(stdout, /confidential/)
  await scene.ann.security.auditLog?.close()
  await assert.rejects(client.tool('echo'), /GUARD_AUDIT_STOPPED/)
})

test('a root or an argument with the keys of the agent is refused', slow, async () => {
  await using scene = await shareScene({ hasHome: true })
  await assert.rejects(scene.sharePuppet({ roots: [scene.root] }), /holds the home/)
  for (const word of ['.', '--root=.'])
    await assert.rejects(
      scene.sharePuppet({ command: [...puppetCommand, word] }),
      /holds the home.*--env/,
    )
  const { events } = await scene.sharePuppet({ command: [...puppetCommand, 'no-path'] })
  assert.match(events[0].warnings.join(), /^calls are not recorded/)
})

test(
  'health shows a server that fails, and a share keeps the feature from ending',
  slow,
  async () => {
    await using scene = await shareScene()
    await scene.sharePuppet({ command: [join(scene.root, 'missing')] })
    const { error } = await scene.use().initialize()
    assert.match(error.message, /could not be started/)
    assert.equal(error.code, -32603)
    assert.ok(!error.message.includes(scene.root))
    await eventually(async () =>
      /warning.*ENOENT/.test(JSON.stringify(await scene.ann.features.health())),
    )
    await assert.rejects(
      scene.ann.features.end(shares),
      /first stop the commands that share mcp\/it/,
    )
  },
)

test('a peer sees what it may use, with descriptions', async () => {
  const descriptions = ['type sum: Adds numbers.', 'queue shout: Makes text loud.']
  await using scene = await shareScene({ offers: { descriptions } })
  const { ann, bob, eva } = scene
  ann.types.register(jsonType({ name: 'sum' }))
  ann.handle('sum', () => 0)
  ann.handleStream('upload', () => {})
  await ann.jobs.work('shout', () => '').ready
  await scene.sharePuppet({ description: 'Notes.' })
  await scene.share('share-port', { peers: ['eva'], host: '127.0.0.1', port: 1 })
  const seen = async (agent: typeof ann) =>
    (await scene.at(agent).call('share-offers', { peer: 'ann' })).offers.map((offer) =>
      Object.values(offer).join(' ').trim(),
    )
  assert.deepEqual(await seen(bob), ['mcp it Notes.'])
  assert.deepEqual(await seen(eva), [
    'port it',
    'type sum Adds numbers.',
    'type upload',
    'queue shout Makes text loud.',
  ])
})

test('a server that takes no input ends with its caller', slow, async () => {
  await using scene = await shareScene()
  await scene.sharePuppet()
  const client = scene.use()
  const { pid } = await client.tool('seen')
  process.kill(pid, 'SIGSTOP')
  client.send({ id: 1, method: 'ping', params: { text: 'x'.repeat(8e6) } })
  client.send({ method: 'notifications/progress', params: { text: 'x'.repeat(8e6) } })
  client.send({ method: 'notifications/cancelled', params: { requestId: 1 } })
  client.output.end()
  await gone(pid)
})
