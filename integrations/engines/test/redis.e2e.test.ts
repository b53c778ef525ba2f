// What Redis is asked for before it gets mail, and what becomes of mail when the server changes under it.

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import { test } from 'node:test'
import { type Clock, silentLogger, utf8Encode } from '@myelin/base'
import { systemClock, systemRandom } from '@myelin/base/system'
import { openEngine } from '@myelin/engines'
import { redisServer, type Server, synced } from '@myelin/fixtures/servers/servers'
import { AgentKeys } from '@myelin/identity'
import { eventually, freePort, patientMs, skipWithoutTool } from '@myelin/testkit'

const skip = skipWithoutTool('redis-server')
const engineAt = ({ url }: Pick<Server, 'url'>, clock: Clock = systemClock) =>
  openEngine({ url, clock, logger: silentLogger })
const newAgent = () => AgentKeys.generate(systemRandom).agent
/** Its deadlines come a hundred times as soon. */
const hurriedClock: Clock = {
  ...systemClock,
  setTimer: (delayMs, run, options) => systemClock.setTimer(delayMs / 100, run, options),
}

test('a Redis that confirms before its disk has the mail is refused', {
  skip: skipWithoutTool('redis-server'),
}, async () => {
  await using server = await redisServer(['--appendonly', 'yes', '--appendfsync', 'everysec'])
  const refused = { code: 'ENGINE_NOT_DURABLE', message: /set appendfsync always/ }
  await assert.rejects(engineAt(server), refused)
  await using silent = await redisServer(['--rename-command', 'CONFIG', ''])
  await assert.rejects(engineAt(silent), { code: 'ENGINE_NOT_DURABLE', message: /CONFIG GET/ })
})

test('a Redis that may drop mail that it has confirmed is refused', { skip }, async () => {
  for (const [more, wanted] of [
    [['--maxmemory', '10mb', '--maxmemory-policy', 'allkeys-lru'], 'maxmemory-policy noeviction'],
    [['--no-appendfsync-on-rewrite', 'yes'], 'no-appendfsync-on-rewrite no'],
  ] as const) {
    await using server = await redisServer([...synced, ...more])
    const message = new RegExp(`set ${wanted} `)
    await assert.rejects(engineAt(server), { code: 'ENGINE_NOT_DURABLE', message })
  }
})

test('a Redis whose memory is full says so, and loses nothing for it', { skip }, async () => {
  await using server = await redisServer([...synced, '--maxmemory', '3mb'])
  await using engine = await engineAt(server)
  const agent = newAgent()
  let kept = 0
  const fill = async () => {
    for (;;) {
      await engine.keep(agent, `${kept}`, new Uint8Array(100_000))
      kept += 1
    }
  }
  await assert.rejects(fill(), { code: 'ENGINE_FULL', message: /maxmemory/ })
  assert.ok(kept > 0)
  let got = 0
  const { promise, resolve } = Promise.withResolvers<void>()
  await using _fetching = engine.fetch(agent, async () => {
    got += 1
    if (got === kept) resolve()
    return 'done'
  })
  await promise
})

test('a recipient without room downloads only one parcel', { skip }, async () => {
  await using server = await redisServer()
  await using engine = await engineAt(server)
  const agent = newAgent()
  for (const id of 'abcd') await engine.keep(agent, id, new Uint8Array(1_000_000))
  const { promise, resolve } = Promise.withResolvers<string>()
  await using _fetching = engine.fetch(agent, async () => {
    resolve(String(execFileSync('redis-cli', ['-u', server.url, 'INFO', 'stats'])))
    return 'later'
  })
  assert.ok(Number(/total_net_output_bytes:(\d+)/.exec(await promise)?.[1]) < 2_000_000)
})

test('a Redis that comes back without its guarantees gets no mail until it has them', {
  skip,
}, async () => {
  await using server = await redisServer()
  await using engine = await engineAt(server)
  const agent = newAgent()
  await engine.keep(agent, 'a', utf8Encode('a'))
  await server.kill()
  await server.start(['--appendfsync', 'everysec'])
  await eventually(() => engine.isOpen)
  await assert.rejects(engine.keep(agent, 'b', utf8Encode('b')), { code: 'ENGINE_NOT_DURABLE' })
  redisCli(server.url, 'CONFIG', 'SET', 'appendfsync', 'always')
  await engine.keep(agent, 'b', utf8Encode('b'))
})

test('a Redis that hangs is given up after a while, and used again when it answers', {
  skip,
}, async () => {
  await using server = await redisServer()
  // Only the waits for a frozen server are short, since a busy machine would miss the others.
  let pace = systemClock
  const clock: Clock = { ...systemClock, setTimer: (...terms) => pace.setTimer(...terms) }
  await using engine = await engineAt(server, clock)
  const agent = newAgent()
  server.freeze()
  pace = hurriedClock
  await assert.rejects(engine.keep(agent, 'a', utf8Encode('a')), { code: 'ENGINE_UNREACHABLE' })
  assert.equal(engine.isOpen, false)
  await assert.rejects(engineAt(server, hurriedClock), { code: 'ENGINE_UNREACHABLE' })
  pace = systemClock
  server.thaw()
  await eventually(() => engine.isOpen)
  await engine.keep(agent, 'b', utf8Encode('b'))
})

test('a cluster of Redis is refused by name', { skip }, async () => {
  const node = async () => {
    const busPort = await freePort()
    return await redisServer([
      ...synced,
      '--cluster-enabled',
      'yes',
      '--cluster-port',
      `${busPort}`,
    ])
  }
  await using first = await node()
  await using second = await node()
  redisCli(first.url, 'CLUSTER', 'ADDSLOTSRANGE', '0', '8191')
  redisCli(second.url, 'CLUSTER', 'ADDSLOTSRANGE', '8192', '16383')
  const [, bus = ''] = /@(\d+)/.exec(redisCli(second.url, 'CLUSTER', 'NODES')) ?? []
  redisCli(first.url, 'CLUSTER', 'MEET', '127.0.0.1', new URL(second.url).port, bus)
  await eventually(() => redisCli(first.url, 'CLUSTER', 'INFO').includes('cluster_size:2'))
  await assert.rejects(engineAt(first), { code: 'ENGINE_OPTION', message: /cluster of 2 nodes/ })
})

test('a Redis that dies while it is asked how it syncs is away, not unfit', async () => {
  const server = createServer((socket) => {
    socket.on('error', () => {})
    socket.on('data', (chunk) => {
      if (chunk.includes('CONFIG')) socket.destroy()
      else for (const _ of String(chunk).matchAll(/^\*/gm)) socket.write('+OK\r\n')
    })
  }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  const url = `redis://127.0.0.1:${port}`
  const opening = openEngine({ url, clock: systemClock, logger: silentLogger })
  await assert.rejects(opening, { code: 'ENGINE_UNREACHABLE' })
  server.close()
})

function redisCli(url: string, ...words: readonly string[]): string {
  return execFileSync('redis-cli', ['-u', url, ...words], {
    encoding: 'utf8',
    timeout: patientMs(10_000),
  })
}
