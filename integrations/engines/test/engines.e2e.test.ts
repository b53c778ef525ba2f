// Both engines against their real servers, which are killed in the middle of it.

import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import { test } from 'node:test'
import { silentLogger, utf8Decode, utf8Encode } from '@myelin/base'
import { systemClock, systemRandom } from '@myelin/base/system'
import { type MailEngine, openEngine } from '@myelin/engines'
import { natsServer, redisServer, type Server } from '@myelin/fixtures/servers/servers'
import { AgentKeys } from '@myelin/identity'
import { eventually, patientMs, skipWithoutTool } from '@myelin/testkit'

const subjects = [
  { name: 'NATS', program: 'nats-server', start: () => natsServer() },
  { name: 'Redis', program: 'redis-server', start: () => redisServer() },
]

const engineAt = ({ url }: Pick<Server, 'url'>) =>
  openEngine({ url, clock: systemClock, logger: silentLogger })
const newAgent = () => AgentKeys.generate(systemRandom).agent

/** Fetches until so many different parcels are there. */
async function collect(engine: MailEngine, agent = newAgent(), count = 1): Promise<string[]> {
  const got: string[] = []
  const { promise, resolve } = Promise.withResolvers<void>()
  await using _fetching = engine.fetch(agent, async (sealed) => {
    got.push(utf8Decode(sealed) ?? '')
    if (new Set(got).size >= count) resolve()
    return 'done'
  })
  await promise
  return got
}

for (const { name, program, start } of subjects) {
  const skip = skipWithoutTool(program)

  test(`${name} gives each agent its own parcels, in order, and each once`, { skip }, async () => {
    await using server = await start()
    await using engine = await engineAt(server)
    const [alice, bob] = [newAgent(), newAgent()]
    await engine.keep(bob, 'id-0', utf8Encode('for bob'))
    for (const i of [1, 2, 3]) await engine.keep(alice, `id-${i}`, utf8Encode(`${i}`))
    // Its confirmation was lost, so it is sent again.
    await engine.keep(alice, 'id-2', utf8Encode('2'))
    await engine.keep(alice, 'id-4', utf8Encode('4'))
    assert.deepEqual(await collect(engine, alice, 4), ['1', '2', '3', '4'])
    assert.deepEqual(await collect(engine, bob), ['for bob'])
  })

  test(`${name} gives a parcel again that its recipient could not take`, { skip }, async () => {
    await using server = await start()
    await using engine = await engineAt(server)
    const agent = newAgent()
    await engine.keep(agent, 'a', utf8Encode('a'))
    let attempts = 0
    const { promise, resolve } = Promise.withResolvers<void>()
    await using _fetching = engine.fetch(agent, async () => {
      attempts += 1
      if (attempts === 1) return 'later'
      if (attempts === 2) throw new Error('the disk is full')
      resolve()
      return 'done'
    })
    await promise
    assert.equal(attempts, 3)
  })

  test(`${name} loses nothing that it has confirmed when it is killed again and again`, {
    skip,
  }, async () => {
    await using server = await start()
    await using engine = await engineAt(server)
    const agent = newAgent()
    const confirmed = new Set<string>()
    const got = new Set<string>()
    let isRunning = true
    // The senders stop when a wait fails, too.
    using _running = {
      [Symbol.dispose]: () => {
        isRunning = false
      },
    }
    const sending = Promise.all(
      Array.from({ length: 8 }, async (_, sender) => {
        for (let i = 0; isRunning; i += 1) {
          const id = `${sender}-${i}`
          while (isRunning && !confirmed.has(id)) {
            await engine.keep(agent, id, utf8Encode(id)).then(
              () => confirmed.add(id),
              () => new Promise((resolve) => setTimeout(resolve, 20)),
            )
          }
        }
      }),
    )
    await using _fetching = engine.fetch(agent, async (sealed) => {
      got.add(utf8Decode(sealed) ?? '')
      return 'done'
    })
    for (let round = 1; round <= 4; round += 1) {
      const before = confirmed.size
      await eventually(() => confirmed.size > before + 50)
      await server.kill()
      await server.start()
    }
    const before = confirmed.size
    await eventually(() => confirmed.size > before)
    isRunning = false
    await sending
    await eventually(() => [...confirmed].every((id) => got.has(id)))
    assert.ok(confirmed.size > 200)
  })

  test(`${name} finds the newest record of an agent, and says when it is away`, {
    skip,
  }, async () => {
    await using server = await start()
    await using engine = await engineAt(server)
    const agent = newAgent()
    assert.equal(await engine.findRecord(agent), undefined)
    for (const text of ['old', 'new']) await engine.tellRecord(agent, utf8Encode(text))
    assert.equal(utf8Decode((await engine.findRecord(agent)) as Uint8Array), 'new')
    await server.kill()
    await eventually(() => !engine.isOpen)
    await assert.rejects(engine.keep(agent, 'a', utf8Encode('a')), { code: 'ENGINE_UNREACHABLE' })
    await assert.rejects(engineAt(server), { code: 'ENGINE_UNREACHABLE' })
  })
}

test('what is no engine is refused without showing its password', async () => {
  const refused = { code: 'ENGINE_OPTION', message: /^(?!.*secret)/ }
  await assert.rejects(engineAt({ url: 'amqp://user:secret@host' }), refused)
  await assert.rejects(engineAt({ url: 'secret' }), refused)
})

test('with tls:// and rediss:// no password leaves before TLS has begun', async () => {
  const heard: string[] = []
  // What somebody in the middle would say: that this server has no TLS.
  const info = { server_id: 'x', version: '2.11.0', proto: 1, max_payload: 1024, headers: true }
  const server = createServer((socket) => {
    socket.on('error', () => {})
    socket.on('data', (chunk) => {
      heard.push(chunk.toString('latin1'))
      socket.write('PONG\r\n')
    })
    // Redis says nothing first, and a client of it takes this for no TLS at all.
    socket.write(`INFO ${JSON.stringify(info)}\r\n`)
  }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  const parts = { user: 'me', password: 'hunter2', clock: systemClock, logger: silentLogger }
  for (const scheme of ['tls', 'rediss']) {
    const opening = openEngine({ url: `${scheme}://127.0.0.1:${port}`, ...parts })
    await assert.rejects(opening, { code: 'ENGINE_UNREACHABLE', message: /^(?!.*hunter2)/ })
  }
  server.close()
  assert.doesNotMatch(heard.join(''), /hunter2/)
})

/** A process of its own, since authorities are read from the environment when one starts. */
const opened = `
import { silentLogger } from '@myelin/base'
import { systemClock } from '@myelin/base/system'
import { openEngine } from '@myelin/engines'
const url = process.argv.at(-1)
await using engine = await openEngine({ url, clock: systemClock, logger: silentLogger })
console.log('open')`

test('over tls:// an address is met by a certificate of that address, not of localhost', {
  skip: skipWithoutTool('nats-server') || skipWithoutTool('openssl'),
}, async () => {
  for (const [name, isMet] of [
    ['IP:127.0.0.1', true],
    ['DNS:localhost', false],
  ] as const) {
    await using server = await natsServer(name)
    const words = ['--conditions=@myelin/source', '--input-type=module', '-e', opened, server.url]
    const env = { ...process.env, NODE_EXTRA_CA_CERTS: server.authority }
    const { stdout, stderr } = spawnSync(process.execPath, words, {
      cwd: import.meta.dirname,
      env,
      encoding: 'utf8',
      timeout: patientMs(30_000),
    })
    assert.equal(stdout.trim() === 'open', isMet, stderr)
  }
})
