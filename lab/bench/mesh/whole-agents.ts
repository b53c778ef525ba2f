// What a mesh costs each of its members, measured with whole agents over TCP at several sizes and for
// each view. The full view stands beside the simulator. The method is in design/evidence/measurements.md.

import { skipWithoutNamespaces } from '@myelin/fixtures/networks/namespaces'
import { type SessionCosts, sessionCosts } from '../../sim/mesh/session-costs.ts'
import { measureTraffic, type Traffic } from '../../sim/mesh/traffic.ts'
import type { Arena, BenchOptions, Contest, Metric } from '../harness.ts'
import type { FormedMesh, MeshOutcome, MeshPlan } from './whole/mesh-process.ts'
import { runInOwnNetwork } from './whole/own-network.ts'
import type { SessionPlan } from './whole/session-process.ts'
import type { MeshView } from './whole/swarm.ts'

export interface WholeAmounts extends Omit<MeshPlan, 'view' | 'members' | 'settleMs' | 'idleMs'> {
  /** In rising order. */
  readonly sizes: readonly number[]
  /** The size with which the largest is compared. */
  readonly baseSize: number
  readonly settleMs: Readonly<Record<MeshView, number>>
  readonly idleMs: Readonly<Record<MeshView, number>>
  readonly sessions: SessionPlan
}

type Figure = Exclude<keyof FormedMesh, 'isFormed'>
/** By size. A mesh that has not formed is missing. */
type BySize<Figures> = ReadonlyMap<number, Figures>

interface Column {
  readonly figure: Figure
  readonly name: string
  readonly unit: string
  /** What the figure is divided by for that unit. */
  readonly per: number
}

const joining: Column = { figure: 'joinBytes', name: 'bytes to join', unit: 'kB', per: 1000 }
const idling: Column = { figure: 'idleBytesPerSecond', name: 'idle traffic', unit: 'B/s', per: 1 }
const heap: Column = { figure: 'heapBytes', name: 'heap', unit: 'kB', per: 1000 }
const columns: readonly Column[] = [
  joining,
  idling,
  heap,
  { figure: 'heapAboveLoneBytes', name: 'heap above a lone member', unit: 'kB', per: 1000 },
  { figure: 'sessions', name: 'sessions', unit: 'sessions', per: 1 },
  { figure: 'sentBytes', name: 'all bytes until settled', unit: 'kB', per: 1000 },
  { figure: 'startMs', name: 'time between starts', unit: 'ms', per: 1 },
  { figure: 'stallMs', name: 'longest stall', unit: 'ms', per: 1 },
  { figure: 'falseAlarms', name: 'false suspicions', unit: 'events', per: 1 },
]
const sessionRows: Readonly<Record<keyof SessionCosts, readonly [name: string, unit: string]>> = {
  fullHandshakeBytes: ['full handshake', 'B'],
  resumedHandshakeBytes: ['resumed handshake', 'B'],
  closeBytes: ['closing', 'B'],
  messageBytes: ['added to a message', 'B'],
  restingBytesPerSecond: ['at rest', 'B/s'],
}
/** The most by which the bounded view may grow, and by which the simulator may be off. */
const factorMax = { growth: 2, simulator: 2, sessionCosts: 1.1, resting: 1.5 } as const
const loopback = { delayMs: 1, jitterMs: 1, loss: 0 } as const
/** One round takes minutes, and has processes of its own. */
const once = { roundsMax: 1, isCold: true } as const

export function wholeAgentsArena(amounts: WholeAmounts, note: BenchOptions['note']): Arena {
  if (skipWithoutNamespaces) note?.(`whole agents are left out: ${skipWithoutNamespaces}`)
  const contests = [
    sessionContest(amounts.sessions),
    ...fullContests(amounts, note),
    boundedContest(amounts, note),
  ]
  return { contests: skipWithoutNamespaces ? [] : contests, [Symbol.asyncDispose]: async () => {} }
}

function sessionContest(plan: SessionPlan): Contest {
  const title = 'whole agents, sessions'
  const keys = Object.keys(sessionRows) as (keyof SessionCosts)[]
  const sample = async () => {
    const costs = await runInOwnNetwork<SessionCosts>('session-process.ts', plan)
    const factorOf = (key: keyof SessionCosts) => factor(costs[key], sessionCosts[key])
    const exact = keys.filter((key) => key !== 'restingBytesPerSecond').map(factorOf)
    const resting = plan.restMs > 0 ? factorOf('restingBytesPerSecond') : Number.NaN
    return [...keys.map((key) => costs[key] ?? Number.NaN), Math.max(...exact), resting]
  }
  const metrics = [
    ...Object.values(sessionRows).map(([name, unit]) => ({ metric: `${title}: ${name}`, unit })),
    factorMetric(`${title}: largest factor to the simulator`, factorMax.sessionCosts),
    factorMetric(`${title}: factor to the simulator at rest`, factorMax.resting),
  ]
  return { title, metrics, contenders: [{ name: 'agents', sample }], ...once }
}

/** The figures that the simulator has too, and the others. One run gives both. */
function fullContests(amounts: WholeAmounts, note: BenchOptions['note']): Contest[] {
  const title = 'whole agents, full view'
  const { sizes } = amounts
  const traffic = [joining, idling]
  const others = columns.filter((column) => !traffic.includes(column))
  let run: ReturnType<typeof formAndSimulate> | undefined
  const results = () => {
    run ??= formAndSimulate(amounts, note)
    return run
  }
  const agents = async () => {
    const { formed, largestFactor } = await results()
    return [...valuesOf(formed, traffic, sizes), largestFactor]
  }
  const simulator = async () => valuesOf((await results()).simulated, traffic, sizes)
  const rest = async () => valuesOf((await results()).formed, others, sizes)
  const agreement = factorMetric(`${title}: largest factor to the simulator`, factorMax.simulator)
  const compared = {
    metrics: [...metricsOf(title, traffic, sizes), agreement],
    contenders: [
      { name: 'agents', sample: agents },
      { name: 'simulator', sample: simulator },
    ],
  }
  const alone = {
    metrics: metricsOf(title, others, sizes),
    contenders: [{ name: 'agents', sample: rest }],
  }
  return [compared, alone].map((contest) => ({ title, ...contest, ...once }))
}

/** The simulator starts its hosts at the pace that the agents have kept. */
async function formAndSimulate(amounts: WholeAmounts, note: BenchOptions['note']) {
  const formed = await formMeshes('full', amounts, note)
  const simulated = new Map<number, Traffic>()
  const factors: number[] = []
  for (const [hosts, { startMs, joinBytes, idleBytesPerSecond }] of formed) {
    const times = { startMs, settleMs: amounts.settleMs.full, idleMs: amounts.idleMs.full }
    const traffic = await measureTraffic({ hosts, seed: 1, link: loopback, ...times })
    simulated.set(hosts, traffic)
    factors.push(factor(joinBytes, traffic.joinBytes))
    factors.push(factor(idleBytesPerSecond, traffic.idleBytesPerSecond))
  }
  if (formed.size === 0) throw new Error('no mesh with the full view has formed')
  return { formed, simulated, largestFactor: Math.max(...factors) }
}

function boundedContest(amounts: WholeAmounts, note: BenchOptions['note']): Contest {
  const title = 'whole agents, bounded view'
  const { sizes, baseSize } = amounts
  const largest = Math.max(...sizes)
  const judged = [joining, idling, heap]
  const sample = async () => {
    const formed = await formMeshes('bounded', amounts, note)
    const [small, large] = [formed.get(baseSize), formed.get(largest)]
    if (!small || !large) throw new Error('a mesh with the bounded view has not formed')
    return [
      ...valuesOf(formed, columns, sizes),
      ...judged.map(({ figure }) => large[figure] / small[figure]),
    ]
  }
  const growths = judged.map(({ name }) =>
    factorMetric(
      `${title}: growth of ${name}, ${baseSize} to ${largest} members`,
      factorMax.growth,
    ),
  )
  const metrics = [...metricsOf(title, columns, sizes), ...growths]
  return { title, metrics, contenders: [{ name: 'agents', sample }], ...once }
}

/** Meshes mostly wait, so they run together. Only the largest with the full view needs the machine. */
async function formMeshes(
  view: MeshView,
  { sizes, startMs, formMsMax, settleMs, idleMs, requests }: WholeAmounts,
  note: BenchOptions['note'],
): Promise<BySize<FormedMesh>> {
  const formed = new Map<number, FormedMesh>()
  const form = async (members: number) => {
    const times = { startMs, formMsMax, settleMs: settleMs[view], idleMs: idleMs[view] }
    const plan: MeshPlan = { view, members, requests, ...times }
    const outcome = await runInOwnNetwork<MeshOutcome>('mesh-process.ts', plan)
    const mesh = `the ${view} view of ${members} members`
    if (outcome.isFormed) formed.set(members, outcome)
    else note?.(`${mesh} has not formed in ${formMsMax / 1000} s; ${outcome.started} had started`)
  }
  // All have to end, and remove their namespaces, before a failure is thrown.
  const together = (view === 'full' ? sizes.slice(0, -1) : sizes).map(form)
  await Promise.allSettled(together)
  await Promise.all(together)
  if (view === 'full') await form(Math.max(...sizes))
  return formed
}

function metricsOf(title: string, shown: readonly Column[], sizes: readonly number[]): Metric[] {
  return shown.flatMap(({ name, unit }) =>
    sizes.map((size) => ({ metric: `${title}: ${name}, ${size} members`, unit })),
  )
}

/** In the order of `metricsOf`. */
function valuesOf(
  all: BySize<Partial<FormedMesh>>,
  shown: readonly Column[],
  sizes: readonly number[],
): number[] {
  return shown.flatMap(({ figure, per }) =>
    sizes.map((size) => (all.get(size)?.[figure] ?? Number.NaN) / per),
  )
}

function factorMetric(metric: string, atMost: number): Metric {
  return { metric, unit: '×', goals: [{ atMost }] }
}

/** How many times the larger of two figures is the smaller. */
function factor(one: number, other: number): number {
  return one > 0 && other > 0 ? Math.max(one / other, other / one) : Infinity
}
