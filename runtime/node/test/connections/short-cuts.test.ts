import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { createAgent, type NodeAgent } from '@myelin/node'
import { eventually } from '@myelin/testkit'
import { memory, type StreamTransport, tunnelAddress } from '@myelin/transport'

const options = {
  mesh: { isOn: true, admission: 'accept' },
  discovery: { use: ['static', 'gossip'] },
  nat: { punchHoles: false },
} as const

test('a direct session that opens after a tunnel takes over, and messages keep their order', async () => {
  const address = '/memory/short-cuts-cy'
  const [dialled, mayOpen] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
  const plain = memory()
  const slow: StreamTransport = {
    ...plain,
    async dial(to, dialOptions) {
      if (to.startsWith(address)) {
        dialled.resolve()
        await mayOpen.promise
      }
      return await plain.dial(to, dialOptions)
    },
  }
  await using hub = await createAgent({ ...options, listen: ['/memory/short-cuts-hub'] })
  const peers = [`/memory/short-cuts-hub/p2p/${hub.id}`]
  await using ann = await createAgent({ ...options, peers, transports: [slow] })
  await using cy = await createAgent({ ...options, peers, listen: [address] })
  const received: unknown[] = []
  ann.handle('json', ({ payload }) => void received.push(payload))
  const transportOf = (from: NodeAgent, to: NodeAgent) =>
    from.peers().find(({ agent }) => agent === to.id)?.transport

  await eventually(() => [ann, cy].every(({ mesh }) => mesh?.members().length === 2))
  // Both call at once, and the tunnel opens first.
  const calling = Reflect.get(ann, 'fabric').move(cy.id, [address])
  await dialled.promise
  const tunnel = () => Reflect.get(cy, 'fabric').move(ann.id, [tunnelAddress(ann.id)])
  // The route is known a moment after the member.
  await eventually(() => tunnel().catch(() => false))
  await calling
  await cy.request(ann.id, 'json', 0)
  assert.equal(transportOf(cy, ann), 'tunnel')
  mayOpen.resolve()
  let sent = 1
  await eventually(async () => {
    await cy.send(ann.id, 'json', sent++)
    return transportOf(ann, cy) === 'memory' && transportOf(cy, ann) === 'memory'
  })
  await cy.request(ann.id, 'json', sent)
  assert.deepEqual(received, [...Array(sent + 1).keys()])
})

test('messages keep their order if a session is replaced while it still takes over', async () => {
  const plain = memory()
  let held: (() => void)[] | undefined
  const stalling: StreamTransport = {
    ...plain,
    async dial(to, dialOptions) {
      const stream = await plain.dial(to, dialOptions)
      const write = stream.write.bind(stream)
      if (to.includes('first'))
        stream.write = (bytes) => {
          const copy = bytes.slice()
          return held === undefined ? write(bytes) : held.push(() => write(copy)) > 0
        }
      return stream
    },
  }
  const listen = ['first', 'second', 'third'].map((name) => `/memory/short-cuts-${name}`)
  await using bob = await createAgent({ listen })
  await using ann = await createAgent({ transports: [stalling] })
  const received: unknown[] = []
  bob.handle('json', ({ payload }) => void received.push(payload))
  await ann.join(await bob.invite({ roles: ['member'] }), { roles: ['member'] })
  const moveTo = (at: number) => Reflect.get(ann, 'fabric').move(bob.id, [listen[at]])
  await moveTo(0)
  await ann.request(bob.id, 'json', 0)

  held = []
  await ann.send(bob.id, 'json', 1)
  await moveTo(1)
  const second = ann.send(bob.id, 'json', 2)
  await moveTo(2)
  const third = ann.send(bob.id, 'json', 3)
  for (let turn = 0; turn < 20; turn += 1) await setImmediate()
  const writes = held
  held = undefined
  for (const write of writes) write()
  await Promise.all([second, third])
  await eventually(() => received.length === 4)
  assert.deepEqual(received, [0, 1, 2, 3])
})
