// Tunnels keep the promises of every transport, with an agent in between.

import assert from 'node:assert/strict'
import { after, test } from 'node:test'
import { concatBytes, silentLogger } from '@myelin/base'
import { systemClock, systemRandom } from '@myelin/base/system'
import { type TunnelParts, Tunnels } from '@myelin/fabric'
import { AgentKeys, publicKeyOf } from '@myelin/identity'
import { createAgent, type NodeAgent } from '@myelin/node'
import { eventually, streamTransportCompliance } from '@myelin/testkit'
import { tunnelAddress } from '@myelin/transport'

const [client, between, server] = await Promise.all([
  createAgent({ name: 'client' }),
  createAgent({ name: 'between', listen: ['/memory/tunnels-between'] }),
  createAgent({ name: 'server' }),
])
await client.join(await between.invite({ roles: ['member'] }), { roles: ['member'] })
await server.join(await between.invite({ roles: ['member'] }), { roles: ['member'] })
after(async () => {
  for (const agent of [client, server, between]) await agent.close({ drainMs: 0 })
})
const tunnelsOf = (agent: NodeAgent, route: TunnelParts['route']) =>
  new Tunnels({ clock: systemClock, logger: silentLogger, agent: () => agent, route })
const passing = tunnelsOf(between, (to, from) => (to === from ? undefined : to))
await passing.listen(tunnelAddress(between.id), (stream) => stream.destroy())
const here = tunnelsOf(client, () => between.id)
const there = tunnelsOf(server, () => between.id)

streamTransportCompliance(
  async () => ({
    transport: {
      kind: 'stream',
      name: 'tunnel',
      handles: (address) => here.handles(address),
      dial: (address, options) => here.dial(address, options),
      listen: (address, onStream) => there.listen(address, onStream),
    },
    address: () => tunnelAddress(server.id),
    knowsOwnAddress: false,
    dispose: async () => {},
  }),
  { test, name: 'tunnel' },
)

test('what cannot be a tunnel, leads nowhere or in circles is refused, and nobody else notices', async () => {
  const head = (version: number, hops: number, to: Uint8Array) =>
    concatBytes(Uint8Array.of(version, hops), to)
  const nobody = AgentKeys.generate(systemRandom).publicKey
  const heads = {
    'of another version': head(9, 3, publicKeyOf(server.id)),
    'with too many hops': head(1, 200, publicKeyOf(server.id)),
    'with no hops left': head(1, 0, publicKeyOf(server.id)),
    'to nobody': head(1, 3, nobody),
    'back to where it comes from': head(1, 3, publicKeyOf(client.id)),
    'cut short': head(1, 3, publicKeyOf(server.id)).subarray(0, 20),
  }
  await using listener = await there.listen(tunnelAddress(server.id), (stream) => stream.destroy())
  for (const [what, bytes] of Object.entries(heads)) {
    const { refused } = passing.counts
    const stream = await client.stream(between.id, 'tunnel')
    stream.write(bytes)
    stream.finish()
    const answers: Uint8Array[] = []
    const reading = async () => {
      for await (const bytes of stream) answers.push(bytes)
    }
    await assert.rejects(reading(), { code: 'SESSION_STREAM_RESET' }, what)
    assert.deepEqual(answers, [], what)
    assert.equal(passing.counts.refused, refused + 1, what)
  }
  const stream = await here.dial(listener.addresses[0] ?? '')
  stream.destroy()
})

test('a refused tunnel takes another neighbour, and so does the next one at once', async () => {
  await using lost = await createAgent({ name: 'lost', listen: ['/memory/tunnels-lost'] })
  await client.join(await lost.invite({ roles: ['member'] }), { roles: ['member'] })
  const refusing = tunnelsOf(lost, () => undefined)
  await refusing.listen(tunnelAddress(lost.id), (stream) => stream.destroy())
  await using listener = await there.listen(tunnelAddress(server.id), (stream) => stream.destroy())
  const tunnels = new Tunnels({
    clock: systemClock,
    logger: silentLogger,
    agent: () => client,
    route: (_to, _from, refusers) => [lost.id, between.id].find((id) => !refusers?.has(id)),
  })
  for (let dials = 0; dials < 2; dials += 1) {
    const stream = await tunnels.dial(listener.addresses[0] ?? '')
    stream.destroy()
    assert.equal(refusing.counts.refused, 1)
  }
  await eventually(() => passing.counts.carried === 0)
})

test('one neighbour gets a bounded share of what an agent carries', async () => {
  await using listener = await there.listen(tunnelAddress(server.id), (stream) =>
    stream.attach({ data() {}, drain() {}, end() {}, closed() {} }),
  )
  const [address = ''] = listener.addresses
  const dials = await Promise.allSettled(Array.from({ length: 160 }, () => here.dial(address)))
  const open = dials.filter((dial) => dial.status === 'fulfilled').map(({ value }) => value)
  assert.equal(open.length, 128)
  assert.equal(passing.counts.carried, 128)
  for (const stream of open) stream.destroy()
})

test('nothing is left of tunnels that have ended', async () => {
  const { passedOn } = passing.counts
  await using listener = await there.listen(tunnelAddress(server.id), (stream) =>
    stream.attach({ data() {}, drain() {}, end() {}, closed() {} }),
  )
  // The tunnels of other tests would count against the share of this neighbour.
  await eventually(() => passing.counts.carried === 0)
  const stream = await here.dial(listener.addresses[0] ?? '')
  assert.equal(passing.counts.carried, 1)
  await eventually(() => passing.counts.passedOn > passedOn)
  stream.destroy()
  await eventually(() => passing.counts.carried === 0)
})
