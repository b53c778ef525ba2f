// Agents on simulated machines that restart, reboot and lose their network.

import type { Publication, TopicGap } from '@myelin/fabric'
import { type CreateAgentOptions, createAgent, type NodeAgent } from '@myelin/node'
import { Simulation } from '@myelin/testkit'

export const json = { type: 'json', ifUnheard: 'ignore' } as const

export interface World {
  readonly simulation: Simulation
  start(name: string, options?: CreateAgentOptions): Promise<NodeAgent>
  crash(agent: NodeAgent): void
  sleep(ms: number): Promise<void>
}

export interface Seen {
  readonly publications: Publication[]
  readonly gaps: TopicGap[]
  handle(publication: Publication): void
  readonly options: { onGap(gap: TopicGap): void }
  /** The payload, number and gap of each publication. */
  rows(): unknown[][]
  /** The topic, reason and count of each gap. */
  missed(): unknown[][]
}

export async function inWorld(
  program: (world: World) => Promise<void>,
  { seed = 1, ...common }: CreateAgentOptions & { readonly seed?: number } = {},
): Promise<void> {
  const simulation = new Simulation({ seed, link: { delayMs: 20 } })
  const agents = new Set<NodeAgent>()
  const world: World = {
    simulation,
    start: async (name, options) => {
      const listen = [`/memory/${name}.1`]
      const { ports } = simulation.host(name)
      const agent = await createAgent({ name, listen, ...ports, ...common, ...options })
      agents.add(agent)
      return agent
    },
    crash: (agent) => {
      agents.delete(agent)
      simulation.host(agent.name).crash()
    },
    sleep: (ms) => new Promise((resolve) => void simulation.schedule(ms, resolve)),
  }
  const run = async () => {
    await program(world)
    for (const agent of agents) await agent.close()
  }
  await simulation.complete(run(), 7_200_000, 'the program')
}

export function seen(): Seen {
  const publications: Publication[] = []
  const gaps: TopicGap[] = []
  return {
    publications,
    gaps,
    handle: (one) => void publications.push(one),
    options: { onGap: (gap) => void gaps.push(gap) },
    rows: () =>
      publications.map(({ payload, number, gap }) => [payload, number, ...(gap ? [gap] : [])]),
    missed: () => gaps.map(({ topic, reason, count }) => [topic, reason, count]),
  }
}

export async function subscribed(agent: NodeAgent, pattern: string): Promise<Seen & Disposable> {
  const got = seen()
  const subscription = agent.topics.subscribe(pattern, got.handle, got.options)
  await subscription.ready
  return { ...got, [Symbol.dispose]: () => subscription[Symbol.dispose]() }
}

/** Ann publishes, and Bob has joined her. */
export async function pair({ start }: World): Promise<[NodeAgent, NodeAgent]> {
  const [ann, bob] = [await start('ann'), await start('bob')]
  await bob.join(await ann.invite({ roles: ['member'] }), { roles: ['member'] })
  return [ann, bob]
}
