// A simulated mesh whose members keep their homes and their mail when they start again.

import assert from 'node:assert/strict'
import { memoryStore, systemRandom } from '@myelin/base/system'
import { type Name, names, privateSwarm } from '@myelin/fixtures/agents/private-swarm'
import { type MailStore, MemoryMailStore } from '@myelin/mail'
import { type CreateAgentOptions, createAgent, type NodeAgent } from '@myelin/node'
import { Simulation } from '@myelin/testkit'

export interface LastingSwarm {
  readonly simulation: Simulation
  agent(name: Name): NodeAgent
  complete<Value>(work: Promise<Value>): Promise<Value>
  stop(name: Name): Promise<void>
  start(name: Name): Promise<NodeAgent>
  /** Opens a domain that answers `echo`. The same name has the same key again. */
  open(
    name: Name,
    options?: Partial<DomainOptions>,
  ): ReturnType<NodeAgent['network']['dark']['open']>
}

type DomainOptions = Parameters<NodeAgent['network']['dark']['open']>[0]

export async function lastingSwarm(
  seed: number,
  { size = 6, settings = {} }: { size?: number; settings?: CreateAgentOptions } = {},
): Promise<LastingSwarm> {
  const simulation = new Simulation({ seed })
  const complete = <Value>(work: Promise<Value>) => simulation.complete(work, 120_000, 'the step')
  const mail = new Map(names.map((name) => [name, lastingMail()]))
  const options = (name: Name) => ({ ...settings, mailStore: mail.get(name) as MailStore })
  const agents = new Map(await privateSwarm(simulation, { names: names.slice(0, size), options }))
  const agent = (name: Name) => agents.get(name) as NodeAgent
  const stores = new Map<string, ReturnType<typeof memoryStore>>()
  return {
    simulation,
    agent,
    complete,
    stop: async (name) => void (await complete(agent(name).close())),
    start: async (name) => {
      const common = { name, listen: [`/memory/${name}.1`], mesh: { isOn: true } }
      const { ports } = simulation.host(name)
      agents.set(name, await complete(createAgent({ ...common, ...ports, ...options(name) })))
      const alive = () =>
        agent(name)
          .mesh?.members()
          .filter(({ state }) => state === 'alive')
      assert.ok(await simulation.until(() => (alive()?.length ?? 0) >= size - 2, 60_000))
      return agent(name)
    },
    open: (host, { name = 'shop', prepare, ...others } = {}) => {
      const store = stores.get(name) ?? memoryStore()
      stores.set(name, store)
      const echoing: DomainOptions['prepare'] = (created) => {
        created.handle('echo', ({ payload }) => payload)
        prepare?.(created)
      }
      return complete(agent(host).network.dark.open({ name, store, prepare: echoing, ...others }))
    },
  }
}

/** An agent closes its store. */
function lastingMail(): MailStore {
  const store = new MemoryMailStore(systemRandom)
  return Object.assign(store, { close: async () => {}, [Symbol.asyncDispose]: async () => {} })
}
