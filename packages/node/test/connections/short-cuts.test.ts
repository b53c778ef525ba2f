import assert from 'node:assert/strict'
import { test } from 'node:test'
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
