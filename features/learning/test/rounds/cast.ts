// A coordinator and its workers as real agents, on a simulated clock and network.

import { type Clock, type Logger, type Random, silentLogger } from '@myelin/base'
import { publicKeyOf } from '@myelin/identity'
import type { StatementSigner } from '@myelin/learning'
import { createAgent, type NodeAgent } from '@myelin/node'
import { Simulation } from '@myelin/testkit'

export interface Party {
  readonly agent: NodeAgent
  readonly logger: Logger
  readonly ports: { readonly clock: Clock; readonly random: Random; readonly signal: AbortSignal }
  readonly signer: StatementSigner
  stop(): Promise<unknown>
}

export interface Cast {
  readonly chief: Party
  readonly workers: readonly Party[]
  /** Starts the coordinator's agent again, with what it has stored. */
  restart(): Promise<Party>
}

export interface Chiefs {
  /** They form a cluster, and each worker has joined all of them. */
  readonly chiefs: readonly Party[]
  readonly workers: readonly Party[]
}

type Start = (name: string, joins?: readonly Party[]) => Promise<Party>

export function withCast<Value>(
  count: number,
  story: (cast: Cast) => Promise<Value>,
): Promise<Value> {
  return simulate(async (start) => {
    const [chief, workers] = [await start('chief'), [] as Party[]]
    while (workers.length < count) workers.push(await start(`worker-${workers.length}`, [chief]))
    return await story({ chief, workers, restart: () => start('chief') })
  })
}

export function withChiefs<Value>(
  chiefCount: number,
  count: number,
  story: (cast: Chiefs) => Promise<Value>,
): Promise<Value> {
  return simulate(async (start) => {
    const [chiefs, workers] = [[] as Party[], [] as Party[]]
    while (chiefs.length < chiefCount) chiefs.push(await start(`chief-${chiefs.length}`, chiefs))
    const members = chiefs.map(({ agent }) => agent.id)
    await Promise.all(chiefs.map(({ agent }) => agent.cluster.start(members)))
    while (workers.length < count) workers.push(await start(`worker-${workers.length}`, chiefs))
    return await story({ chiefs, workers })
  })
}

async function simulate<Value>(play: (start: Start) => Promise<Value>): Promise<Value> {
  const simulation = new Simulation({ seed: 1, link: { delayMs: 5, jitterMs: 5 } })
  const parties: Party[] = []
  const start: Start = async (name, joins = []) => {
    const party = await partyOf(simulation, name)
    parties.push(party)
    for (const { agent } of joins)
      await party.agent.join(await agent.invite({ roles: ['member'] }), { roles: ['member'] })
    return party
  }
  const close = () => Promise.all(parties.map(({ stop }) => stop()))
  return await simulation.complete(play(start).finally(close), 1_800_000, 'the training')
}

async function partyOf(simulation: Simulation, name: string): Promise<Party> {
  const { ports } = simulation.host(name)
  const logger = silentLogger
  const agent = await createAgent({ ...ports, name, logger, listen: [`/memory/${name}.1`] })
  const stopped = new AbortController()
  return {
    agent,
    logger,
    ports: { clock: ports.clock, random: ports.random, signal: stopped.signal },
    signer: { publicKey: publicKeyOf(agent.id), sign: agent.security.sign },
    stop: () => {
      stopped.abort()
      return agent.close({ drainMs: 0 })
    },
  }
}
