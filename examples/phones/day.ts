// Days of outages on a simulated clock: phones come by the beacon now and then, the orchestrator loses it for hours. The same
// seed gives the same days.

import type { CreateAgentOptions, NodeAgent } from 'myelin'
import type { AgentId } from 'myelin/identity'
import { Simulation } from 'myelin/simulation'
import { clockOf, comeAndGo, hourMs, openOn, trustEachOther } from './outages.ts'
import { beaconOptions, guestOptions, trainRound, workAsPhone } from './phones.ts'

const patienceMs = 1000 * hourMs

export interface Days {
  /** After each round. */
  readonly weights: readonly number[]
  readonly hours: number
  /** Sessions between the orchestrator and phones: there is no way for one. */
  readonly meetings: number
}

export async function days(seed: number, tell: (line: string) => void = () => {}): Promise<Days> {
  const simulation = new Simulation({ seed, link: { delayMs: 20, jitterMs: 10 } })
  const { network } = simulation
  const open = (options: CreateAgentOptions) => openOn(simulation, options)
  const live = async (): Promise<Days> => {
    const beacon = await open(beaconOptions)
    const address = beacon.addresses[0] ?? ''
    const orchestrator = await open(guestOptions('orchestrator', address))
    const seen = [1, 2, 6]
    const phones: NodeAgent[] = []
    for (const [i, value] of seen.entries()) {
      const phone = await open(guestOptions(`phone-${i + 1}`, address))
      workAsPhone(phone, value)
      phones.push(phone)
      network.partition(phone.name, 'orchestrator')
    }
    await trustEachOther([beacon, orchestrator, ...phones])
    // Everybody shows itself to the beacon once: from then on mail can be sealed to it.
    for (const guest of [orchestrator, ...phones]) await guest.connect(beacon.id)
    for (const phone of phones) comeAndGo(simulation, { name: phone.name, beacon: 'beacon', tell })
    comeAndGo(simulation, { name: 'orchestrator', beacon: 'beacon', tell })

    const weights: number[] = []
    const ids: readonly AgentId[] = phones.map(({ id }) => id)
    for (let round = 1; round <= 3; round += 1) {
      const weight = await trainRound(orchestrator, {
        round,
        weight: weights.at(-1) ?? 0,
        phones: ids,
      })
      weights.push(weight)
      tell(`${clockOf(simulation)} round ${round}: the weight is ${weight.toFixed(3)}`)
    }
    const hours = Math.round(simulation.nowMs / hourMs)
    const meetings = orchestrator.peers().filter(({ agent }) => ids.includes(agent)).length
    await Promise.all([beacon, orchestrator, ...phones].map((agent) => agent.close({ drainMs: 0 })))
    return { weights, hours, meetings }
  }
  return await simulation.complete(live(), patienceMs, 'the days')
}

if (import.meta.main) {
  const { hours, weights } = await days(Number(process.argv[2] ?? 1), console.log)
  console.log(`three rounds took ${hours} hours; the weight is ${weights.at(-1)?.toFixed(3)}`)
}
