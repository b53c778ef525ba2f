// Connections that fail for hours, on the simulated clock of an example.

import { type CreateAgentOptions, createAgent, type NodeAgent } from 'myelin'
import type { Simulation } from 'myelin/simulation'

export const minuteMs = 60_000
export const hourMs = 60 * minuteMs

/** Starts an agent on the simulated clock and network. */
export function openOn(simulation: Simulation, options: CreateAgentOptions): Promise<NodeAgent> {
  const name = options.name ?? ''
  return createAgent({
    ...options,
    ...simulation.host(name).ports,
    listen: [`/memory/${name}.1`],
    session: { timestampWindowMs: minuteMs },
  })
}

/** What a role in a session needs to run on the simulated clock. */
export function timeOf(simulation: Simulation, { name }: NodeAgent) {
  const { clock, random } = simulation.host(name).ports
  return { clock, random }
}

/** Who comes and goes, and by which beacon. */
export interface Passage {
  readonly name: string
  readonly beacon: string
  readonly tell: (line: string) => void
  /** How long it stays away on average. */
  readonly awayMs?: number
}

/** Out of the beacon's reach for hours, in it for minutes. */
export function comeAndGo(
  simulation: Simulation,
  { name, beacon, tell, awayMs = 4 * hourMs }: Passage,
): void {
  const random = simulation.random(`days/${name}`)
  const leave = () => {
    simulation.network.partition(name, beacon)
    simulation.schedule(random.exponential(awayMs), come)
  }
  const come = () => {
    simulation.network.heal(name, beacon)
    simulation.network.heal(beacon, name)
    tell(`${clockOf(simulation)} ${name} is in reach of the beacon`)
    simulation.schedule(5 * minuteMs + random.exponential(5 * minuteMs), leave)
  }
  leave()
}

export async function trustEachOther(agents: readonly NodeAgent[]): Promise<void> {
  for (const agent of agents) {
    for (const { id, name } of agents) {
      if (id === agent.id) continue
      await agent.trust.add({ agent: id, name, roles: ['member'], source: 'manual', addedMs: 0 })
    }
  }
}

export function clockOf({ nowMs }: Simulation): string {
  const minutes = Math.floor(nowMs / minuteMs)
  const two = (value: number) => String(value).padStart(2, '0')
  return `day ${Math.floor(minutes / 1440) + 1}, ${two(Math.floor(minutes / 60) % 24)}:${two(minutes % 60)}`
}
