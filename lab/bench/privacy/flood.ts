// A member of the mesh that floods the others with routes, or a dark domain with announcements, at a steady rate. It
// enters at every relay, and does not wait for answers.

import { constants, getPriority, setPriority } from 'node:os'
import { silentLogger as logger } from '@myelin/base'
import { systemClock as clock, systemRandom as random } from '@myelin/base/system'
import { agentIdOf } from '@myelin/identity'
import type { NodeAgent } from '@myelin/node'
import { type DarkName, decodeDarkName } from '@myelin/privacy'
import { DarkNetwork } from '../../../features/dark/src/feature/dark-network.ts'
import { relayAgents } from '../../../features/onion/src/feature/relay-agents.ts'
import { circuitsAmong, hostOf } from './members.ts'

export type FloodKind = 'extends' | 'introductions'

const announcementBytes = 1280
const { PRIORITY_LOW } = constants.priority
const lowPriority = Math.min(PRIORITY_LOW, getPriority() + PRIORITY_LOW)

/** `stop` returns how many attempts there were in a second. */
export async function startFlood(
  agent: NodeAgent,
  { kind, address, perSecond }: { kind: FloodKind; address: string; perSecond: number },
): Promise<{ stop(): number }> {
  // A flooder has a machine of its own. What it computes itself must not count as harm that it does to others.
  setPriority(lowPriority)
  const relays = await relayAgents(hostOf(agent), { service: 'onion' }, random)
  const points = await pointsOf(agent, address)
  const attack = async (turn: number) => {
    if (kind === 'extends') {
      using circuits = circuitsAmong(agent, relays, 3)
      await circuits.build()
      return
    }
    // The shortest way to a point is the cheapest.
    const point = points[turn % points.length] as (typeof points)[number]
    using circuits = circuitsAmong(agent, relays, 1 + (turn % 2))
    const last = relays.find((relay) => relay.agent === agentIdOf(point.agent))
    const data = new Uint8Array([...point.key, ...random.fill(new Uint8Array(announcementBytes))])
    await (await circuits.build({ last })).ask({ kind: 'introduce', data }, 'done')
  }
  let turn = 0
  const timer = setInterval(() => {
    turn += 1
    attack(turn).catch(() => {})
  }, 1000 / perSecond)
  const startMs = performance.now()
  const stop = () => {
    clearInterval(timer)
    return (1000 * turn) / (performance.now() - startMs)
  }
  return { stop }
}

async function pointsOf(agent: NodeAgent, address: string) {
  const parts = { ...agent.configuration.onion, clock, random, logger, onion: agent.network.onion }
  const { directory } = new DarkNetwork({ ...parts, agent: () => hostOf(agent) })
  const found = await directory.find((decodeDarkName(address) as { value: DarkName }).value)
  if (!found.ok) throw new Error(found.fault)
  return found.value.points
}
