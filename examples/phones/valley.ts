// A phone in a valley without a network, which takes part in a training all the same. It only ever meets a courier, who
// carries bundles between the valley and the town. The orchestrator keeps the state of the session in a vault, which
// everyone has a copy of. All of this happens on a simulated clock and network; the same seed gives the same days.

import type { CreateAgentOptions, NodeAgent } from 'myelin'
import { sleep } from 'myelin/base'
import { joinSession, runBeacon, runSession } from 'myelin/devices'
import { Simulation } from 'myelin/simulation'
import { clockOf, hourMs, minuteMs, openOn, timeOf, trustEachOther } from './outages.ts'
import { learnMean } from './phones.ts'

const patienceMs = 2_000 * hourMs
const visitMs = 20 * minuteMs

/** What is known of a training everywhere, sooner or later. */
interface TrainingState {
  readonly status: string
  readonly rounds: number
}

export async function valley(seed: number, tell: (line: string) => void = () => {}) {
  const simulation = new Simulation({ seed, link: { delayMs: 20, jitterMs: 10 } })
  const open = (options: CreateAgentOptions) =>
    openOn(simulation, { ...options, dtn: { isOn: true } })
  const live = async () => {
    const orchestrator = await open({ name: 'orchestrator' })
    const beacon = await open({ name: 'beacon' })
    const courier = await open({ name: 'courier' })
    const phone = await open({ name: 'phone' })
    const agents = [orchestrator, beacon, courier, phone]
    await trustEachOther(agents)
    // They have met before, in the town.
    for (const [at, one] of agents.entries())
      for (const { addresses } of agents.slice(0, at)) await one.connect(addresses[0] ?? '')
    return await train({ simulation, orchestrator, beacon, courier, phone, tell })
  }
  return await simulation.complete(live(), patienceMs, 'the training')
}

interface Valley {
  readonly simulation: Simulation
  readonly orchestrator: NodeAgent
  readonly beacon: NodeAgent
  readonly courier: NodeAgent
  readonly phone: NodeAgent
  tell(line: string): void
}

async function train({ simulation, orchestrator, beacon, courier, phone, tell }: Valley) {
  const clock = (agent: NodeAgent) => simulation.host(agent.name).ports.clock
  const shared = await orchestrator.vault.open('training')
  for (const { id } of [beacon, courier, phone])
    await shared.permit(id, [{ may: ['read', 'write'] }])
  for (const { vault } of [beacon, courier]) await vault.join('training')
  const copy = await phone.vault.join('training')

  let isOver = false
  const part = (one: NodeAgent, other: NodeAgent) =>
    simulation.network.partition(one.name, other.name)
  const meet = (one: NodeAgent, other: NodeAgent) => {
    simulation.network.heal(one.name, other.name)
    simulation.network.heal(other.name, one.name)
    // As it would when it discovers the other one nearby.
    one.connect(other.id).catch(() => {})
  }
  for (const one of [orchestrator, beacon]) for (const other of [courier, phone]) part(one, other)
  const walk = async () => {
    const random = simulation.random('walks')
    const time = clock(courier)
    while (!isOver) {
      await sleep(time, random.exponential(hourMs))
      meet(courier, phone)
      tell(`${clockOf(simulation)} the courier is in the valley`)
      await sleep(time, visitMs)
      part(courier, phone)
      await sleep(time, random.exponential(hourMs))
      meet(courier, beacon)
      tell(`${clockOf(simulation)} the courier is in the town`)
      await sleep(time, visitMs)
      part(courier, beacon)
    }
  }
  void walk()

  const roleOf = (agent: NodeAgent) => ({
    sessionId: 'valley',
    patienceSec: patienceMs / 1000,
    ...timeOf(simulation, agent),
  })
  const [{ weights }] = await Promise.all([
    joinSession(phone, { ...roleOf(phone), coordinator: beacon.id, train: learnMean([4]) }),
    joinSession(courier, { ...roleOf(courier), coordinator: beacon.id, train: learnMean([2]) }),
    runBeacon(beacon, { ...roleOf(beacon), coordinator: orchestrator.id, minParticipants: 2 }),
    runSession(orchestrator, {
      ...roleOf(orchestrator),
      weights: new Float32Array(1),
      vault: shared,
      targetParticipants: 1,
      minParticipants: 1,
      maxRounds: 2,
      roundTimeoutSec: (100 * hourMs) / 1000,
    }),
  ])
  const state = () =>
    copy.lack === undefined
      ? (copy.get('valley') as unknown as TrainingState | undefined)
      : undefined
  while (state()?.status !== 'finished') await sleep(clock(phone), minuteMs)
  isOver = true
  const seen = { ...state()!, weight: weights[0] }
  await Promise.all([orchestrator, beacon, courier, phone].map((one) => one.close({ drainMs: 0 })))
  return { ...seen, hours: Math.round(simulation.nowMs / hourMs) }
}

if (import.meta.main) {
  const { status, hours, weight } = await valley(Number(process.argv[2] ?? 1), console.log)
  console.log(
    `after ${hours} hours the phone knows: the session is ${status}, the weight ${weight}`,
  )
}
