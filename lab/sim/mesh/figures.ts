// What a mesh of some size takes, measured in the simulator: how long a message needs to everybody, how many miss it while
// hosts come and go, how soon a crash is noticed, how often somebody is wrongly thought to have failed.

import { type SeededRandom, Simulation } from '@myelin/testkit'
import type { Spread } from './gossip-cluster.ts'
import { fullWorld, lightWorld, type World } from './world.ts'

export interface MeshFigures {
  readonly hosts: number
  readonly lossRate: number
  /** Of one message, to all. */
  readonly spreadMsP50: number
  readonly spreadMsP99: number
  readonly spreadMsMax: number
  readonly hopsMax: number
  /** Messages of all kinds that one host sends for one that somebody publishes. */
  readonly sentPerMessage: number
  /** While a tenth of the hosts goes, and as many come, each minute. */
  readonly churnMessages: number
  readonly churnMissedShare: number
  readonly membership: MembershipFigures | undefined
}

export interface MembershipFigures {
  readonly enteredMs: number
  /** From a crash until the first, and until everybody, knows. */
  readonly failedFirstMs: number
  readonly failedAllMs: number
  /** In how many minutes of hosts; how often one was suspected, and how often one thought wrongly that another had failed. */
  readonly hostMinutes: number
  readonly suspicions: number
  readonly falseFailures: number
  readonly idleMessagesPerSecond: number
  readonly healedMs: number
}

export interface MeshRun {
  readonly hosts: number
  readonly seed: number
  readonly lossRate: number
  readonly isLight: boolean
}

export const link = { delayMs: 10, jitterMs: 20 } as const
const messages = 20
/** Whoever is there for less has not entered yet. */
const settledMs = 15_000
/** More hosts hear fewer messages: it comes to the same number of arrivals. */
const churn = { minutes: 2, sharePerMinute: 0.1, arrivalsPerSecond: 1000 } as const
const crashes = 5
/** False failures are rare: it takes so many minutes, of one host or of many, to see some. */
const hostMinutesWatched = 1000
const patienceMs = 600_000

export async function measureMesh(run: MeshRun): Promise<MeshFigures> {
  const { hosts, seed, lossRate, isLight } = run
  const simulation = new Simulation({ seed, link: { ...link, loss: lossRate } })
  const random = simulation.random('measure')
  const world = isLight ? lightWorld(simulation) : fullWorld(simulation)
  for (let i = 0; i < hosts; i += 1) {
    world.enter()
    if (!isLight) await simulation.advance(10)
  }
  const membership = world.members && (await measureMembership(simulation, world, random))
  await simulation.advance(settledMs)
  const quiet = await measureSpread(simulation, world, random)
  const churned = await measureChurn(simulation, world, random)
  return { hosts, lossRate, ...quiet, ...churned, membership }
}

async function measureSpread(simulation: Simulation, { gossip }: World, random: SeededRandom) {
  const { living } = gossip
  const sent = () => living.reduce((sum, host) => sum + host.messagesSent, 0)
  const before = sent()
  const spreads: Spread[] = []
  for (let i = 0; i < messages; i += 1) {
    spreads.push(gossip.publish(random.pick(living)))
    await simulation.advance(500)
  }
  await simulation.advance(5_000)
  const arrivals = spreads.flatMap((spread) => [...spread.arrivals.values()])
  const times = arrivals.map(({ afterMs }) => afterMs).sort((a, b) => a - b)
  const at = (share: number) => Math.round(times[Math.floor(share * (times.length - 1))] ?? 0)
  return {
    spreadMsP50: at(0.5),
    spreadMsP99: at(0.99),
    spreadMsMax: at(1),
    hopsMax: arrivals.reduce((most, { hops }) => Math.max(most, hops), 0),
    sentPerMessage: round((sent() - before) / living.length / messages),
  }
}

/** Counts those that were there before a message and still are long after it. */
async function measureChurn(simulation: Simulation, world: World, random: SeededRandom) {
  const { gossip } = world
  const first = gossip.spreads.length
  const everyMs = 60_000 / (gossip.living.length * churn.sharePerMinute)
  const endMs = simulation.nowMs + churn.minutes * 60_000
  let [changeMs, publishMs] = [simulation.nowMs, simulation.nowMs]
  while (simulation.nowMs < endMs) {
    if (changeMs <= simulation.nowMs) {
      changeMs += everyMs
      world.crash(random.pick(gossip.living))
      world.enter()
    }
    if (publishMs <= simulation.nowMs) {
      publishMs += Math.max(1000, (1000 * gossip.living.length) / churn.arrivalsPerSecond)
      const settled = gossip.living.filter(({ bornMs }) => simulation.nowMs - bornMs >= settledMs)
      gossip.publish(random.pick(settled), settledMs)
    }
    await simulation.advance(Math.min(changeMs, publishMs, endMs) - simulation.nowMs)
  }
  await simulation.advance(10_000)
  let [expected, missed] = [0, 0]
  for (const { audience, arrivals } of gossip.spreads.slice(first)) {
    for (const agent of audience) {
      if (!gossip.hosts.has(agent)) continue
      expected += 1
      if (!arrivals.has(agent)) missed += 1
    }
  }
  return { churnMessages: gossip.spreads.length - first, churnMissedShare: missed / expected }
}

async function measureMembership(
  simulation: Simulation,
  world: World,
  random: SeededRandom,
): Promise<MembershipFigures | undefined> {
  const { members, gossip } = world
  if (members === undefined) return undefined
  const enteredMs = await waitFor(simulation, () => members.isAgreed())
  await simulation.advance(60_000)
  const sent = () => members.living.reduce((sum, { messagesSent }) => sum + messagesSent, 0)
  const suspicions = () => members.living.reduce((sum, { told }) => sum + told.suspected, 0)
  const before = { messages: sent(), suspicions: suspicions() }
  members.falseFailures = 0
  const minutes = Math.max(1, Math.round(hostMinutesWatched / members.living.length))
  await simulation.advance(minutes * 60_000)
  const hostSeconds = members.living.length * minutes * 60
  const idle = {
    hostMinutes: members.living.length * minutes,
    suspicions: Math.round((suspicions() - before.suspicions) / (members.living.length - 1)),
    falseFailures: members.falseFailures,
    idleMessagesPerSecond: round((sent() - before.messages) / hostSeconds),
  }
  let [first, all] = [0, 0]
  for (let i = 0; i < crashes; i += 1) {
    const host = random.pick(gossip.living)
    world.crash(host)
    const thinksSo = (member: (typeof members.living)[number]) =>
      member.membership.member(host.keys.agent)?.state === 'failed'
    const firstMs = await waitFor(simulation, () => members.living.some(thinksSo))
    first += firstMs
    all += firstMs + (await waitFor(simulation, () => members.living.every(thinksSo)))
  }
  const healedMs = await measurePartition(simulation, world)
  const failed = {
    failedFirstMs: Math.round(first / crashes),
    failedAllMs: Math.round(all / crashes),
  }
  return { enteredMs, ...failed, ...idle, healedMs }
}

/** Cuts the mesh in two for two minutes. Gives how long it takes afterwards until all know all again. */
async function measurePartition(simulation: Simulation, { members }: World): Promise<number> {
  const { network } = simulation
  const [one, other]: [string[], string[]] = [[], []]
  for (const [i, { name }] of members?.living.entries() ?? []) (i % 2 ? one : other).push(name)
  for (const a of one) for (const b of other) network.partition(a, b)
  await simulation.advance(120_000)
  network.healAll()
  return await waitFor(simulation, () => members?.isAgreed() === true)
}

async function waitFor(simulation: Simulation, condition: () => boolean): Promise<number> {
  const startMs = simulation.nowMs
  while (!condition()) {
    if (simulation.nowMs - startMs > patienceMs) throw new Error('the mesh does not settle')
    await simulation.advance(100)
  }
  return Math.round(simulation.nowMs - startMs)
}

const round = (value: number) => Math.round(value * 100) / 100
