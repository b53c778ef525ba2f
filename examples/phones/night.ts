// A night in which two beacons train with three phones each, on a simulated clock and network. Phones pass by their beacon now
// and then, and the orchestrator loses its connection for hours. The same seed gives the same night.

import type { CreateAgentOptions, NodeAgent } from 'myelin'
import { joinSession, runBeacon, runSession } from 'myelin/devices'
import { Simulation } from 'myelin/simulation'
import { comeAndGo, hourMs, openOn, timeOf, trustEachOther } from './outages.ts'
import { beaconOptions, guestOptions, learnMean } from './phones.ts'

const patienceMs = 2_000 * hourMs
const limits = { batteryMin: 0.3, memoryBytesMin: 2 ** 20, transferSecMax: 60 }

/** What the phones near each beacon have seen. The last phone of each has an empty battery. */
const quarters = {
  north: [[1, 3], [2], [100]],
  south: [[2, 3, 4], [4], [100]],
} as const

export async function night(seed: number, tell: (line: string) => void = () => {}) {
  const simulation = new Simulation({ seed, link: { delayMs: 20, jitterMs: 10 } })
  const open = (options: CreateAgentOptions) => openOn(simulation, options)
  const roleOf = (agent: NodeAgent) => ({
    sessionId: 'night',
    patienceSec: patienceMs / 1000,
    ...timeOf(simulation, agent),
  })
  const live = async () => {
    const beacons: NodeAgent[] = []
    for (const quarter of Object.keys(quarters))
      beacons.push(await open({ ...beaconOptions, name: `beacon-${quarter}` }))
    const doors = beacons.map(({ addresses }) => addresses[0] ?? '')
    const orchestrator = await open({ name: 'orchestrator', relay: { use: doors } })
    const phones: NodeAgent[] = []
    for (const [at, door] of doors.entries())
      for (const i of [1, 2, 3]) phones.push(await open(guestOptions(`phone-${at + 1}-${i}`, door)))
    await trustEachOther([...beacons, orchestrator, ...phones])
    for (const [at, beacon] of beacons.entries()) {
      await orchestrator.connect(beacon.id)
      comeAndGo(simulation, {
        name: orchestrator.name,
        beacon: beacon.name,
        tell,
        awayMs: hourMs / 2,
      })
      for (const phone of phones.slice(3 * at, 3 * at + 3)) {
        await phone.connect(beacon.id)
        comeAndGo(simulation, { name: phone.name, beacon: beacon.name, tell, awayMs: hourMs / 2 })
      }
    }
    const speaking = beacons.map((beacon) =>
      runBeacon(beacon, { ...roleOf(beacon), coordinator: orchestrator.id, minParticipants: 2 }),
    )
    const training = Object.values(quarters)
      .flat()
      .map((seen, at) => {
        const phone = phones[at]!
        const battery = at % 3 === 2 ? 0.1 : 0.9
        const device = { battery, isCharging: false, memoryBytes: 2 ** 30, bandwidth: 2 ** 16 }
        const coordinator = beacons[Math.floor(at / 3)]!.id
        const train = learnMean(seen)
        return joinSession(phone, { ...roleOf(phone), coordinator, train, device: () => device })
      })
    const { status, weights } = await runSession(orchestrator, {
      ...roleOf(orchestrator),
      weights: new Float32Array(1),
      config: { limits },
      targetParticipants: 2,
      minParticipants: 2,
      maxRounds: 2,
      roundTimeoutSec: (40 * hourMs) / 1000,
      convergenceThreshold: 0.001,
    })
    const [onPhones] = await Promise.all([Promise.all(training), ...speaking])
    const hours = Math.round(simulation.nowMs / hourMs)
    const agents = [...beacons, orchestrator, ...phones]
    await Promise.all(agents.map((agent) => agent.close({ drainMs: 0 })))
    const known = onPhones.map((result) => result.weights[0])
    return { weight: weights[0] ?? 0, status, hours, known }
  }
  return await simulation.complete(live(), patienceMs, 'the night')
}

if (import.meta.main) {
  const { hours, weight, status } = await night(Number(process.argv[2] ?? 1), console.log)
  console.log(`the session is ${status} after ${hours} hours; the weight is ${weight.toFixed(3)}`)
}
