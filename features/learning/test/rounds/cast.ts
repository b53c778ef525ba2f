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

export async function withCast<Value>(
  count: number,
  story: (cast: Cast) => Promise<Value>,
): Promise<Value> {
  const simulation = new Simulation({ seed: 1, link: { delayMs: 5, jitterMs: 5 } })
  const parties: Party[] = []
  const start = async (name: string) => {
    parties.push(await partyOf(simulation, name))
    return parties.at(-1)!
  }
  const play = async () => {
    const chief = await start('chief')
    for (let at = 0; at < count; at += 1) {
      const { agent } = await start(`worker-${at}`)
      await agent.join(await chief.agent.invite({ roles: ['member'] }), { roles: ['member'] })
    }
    return await story({ chief, workers: parties.slice(1), restart: () => start('chief') })
  }
  const close = () => Promise.all(parties.map(({ stop }) => stop()))
  return await simulation.complete(play().finally(close), 1_800_000, 'the training')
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
