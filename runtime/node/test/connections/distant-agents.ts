// Two agents on two hosts of a virtual network. Alice has dialled Bob.

import type { TestContext } from 'node:test'
import { type LinkShape, VirtualNetwork } from '@myelin/fixtures/networks/virtual-network'
import { type CreateAgentOptions, createAgent, type NodeAgent } from '@myelin/node'

export const poor = { tripMs: 300, kbit: 1000 }
export const office = { tripMs: 40, kbit: 100_000 }

export async function distantAgents(
  t: TestContext,
  shape: LinkShape,
  options: CreateAgentOptions = {},
) {
  const network = new VirtualNetwork(shape)
  const { clock } = network
  const start = async (name: string, ...hosts: string[]) => {
    const listen = hosts.map((host) => `/ip4/${host}/tcp/4001`)
    const transports = [network.transportOf(hosts[0] as string)]
    const agent = await createAgent({ name, listen, transports, clock, ...options })
    t.after(() => network.run(agent.close({ drainMs: 0 }).catch(() => {})))
    agent.handle('json', ({ payload }) => payload)
    return agent
  }
  const alice = await start('alice', '192.0.2.1')
  const bob = await start('bob', '192.0.2.2', '192.0.2.3')
  await network.run(alice.join(await bob.invite({ roles: ['member'] }), { roles: ['member'] }))
  /** Resolves to the virtual time that the work has taken. */
  const timed = async (work: Promise<unknown>) => {
    const startMs = clock.monotonicMs()
    return await network.run(work.then(() => clock.monotonicMs() - startMs))
  }
  return { network, clock, alice, bob, timed }
}

/** Writes to a stream without end. */
export async function pour(from: NodeAgent, to: NodeAgent) {
  const flow = { bytes: 0, error: undefined as unknown }
  const fail = (error: unknown) => {
    flow.error = error
  }
  to.handleStream('file', async (stream) => {
    try {
      for await (const { length } of stream) flow.bytes += length
    } catch (error) {
      fail(error)
    }
  })
  const writer = (await from.stream(to.id, 'file')).writable.getWriter()
  const write = (): unknown => writer.write(new Uint8Array(65_536)).then(() => void write(), fail)
  write()
  return flow
}
