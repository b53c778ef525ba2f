// Forms one mesh of whole agents, and prints what it costs each member. The method is in
// design/evidence/measurements.md. Started by own-network.ts.

import { monitorEventLoopDelay } from 'node:perf_hooks'
import { setTimeout as sleep } from 'node:timers/promises'
import { getHeapSpaceStatistics } from 'node:v8'
import { eventually } from '@myelin/testkit'
import { coreOf } from '../../../../runtime/agent/src/core.ts'
import { wireBytes } from './own-network.ts'
import { type MeshView, Swarm } from './swarm.ts'

export interface MeshPlan {
  readonly view: MeshView
  readonly members: number
  /** The least time between two starts. */
  readonly startMs: number
  /** A mesh whose lists are not ready after this time is given up. */
  readonly formMsMax: number
  /** From then until the mesh counts as settled. */
  readonly settleMs: number
  readonly idleMs: number
  readonly requests: number
}

/** Bytes and sessions are those of one member, on average. */
export interface FormedMesh {
  readonly isFormed: true
  /** The mean time between two starts. */
  readonly startMs: number
  /** Everything from the first start until the mesh has settled. */
  readonly sentBytes: number
  /** That, less the idle traffic for the time that each member has run. */
  readonly joinBytes: number
  readonly idleBytesPerSecond: number
  readonly heapBytes: number
  readonly heapAboveLoneBytes: number
  readonly sessions: number
  readonly falseAlarms: number
  /** The longest time for which the process ran no timer. */
  readonly stallMs: number
}

export type MeshOutcome = FormedMesh | { readonly isFormed: false; readonly started: number }

/** The next member starts when the process was busy for less than this part of the last pause. */
const busyPartMax = 0.8
const loneMembers = 10

const plan = JSON.parse(process.argv[2] ?? '') as MeshPlan
/** They send nothing, and stay until the end, so that their memory is in the baseline. */
const lone = Array.from({ length: loneMembers }, () => new Swarm(plan.view))
await whenCollected(await loadCode())
console.log(JSON.stringify(await measure(await loneHeapBytes())))
process.exit(0)

async function measure(loneBytes: number): Promise<MeshOutcome> {
  const { members } = plan
  const emptyBytes = await heapBytes()
  const stalls = monitorEventLoopDelay({ resolution: 50 })
  stalls.enable()
  const swarm = new Swarm(plan.view)
  const first = reading()
  const startsMs = await form(swarm, first.atMs + plan.formMsMax)
  if (startsMs === undefined) return { isFormed: false, started: swarm.agents.length }
  await sleep(plan.settleMs)
  const settled = reading()
  await sleep(plan.idleMs)
  const last = reading()
  stalls.disable()
  const { sessions, falseAlarms } = swarm
  if (!swarm.areListsReady()) return { isFormed: false, started: members }
  const heap = ((await heapBytes()) - emptyBytes) / members
  const idleBytesPerMs = (last.bytes - settled.bytes) / (last.atMs - settled.atMs) / members
  const runMs = startsMs.reduce((sum, atMs) => sum + settled.atMs - atMs, 0) / members
  const sentBytes = (settled.bytes - first.bytes) / members
  const figures: FormedMesh = {
    isFormed: true,
    startMs: ((startsMs.at(-1) ?? 0) - first.atMs) / (members - 1),
    sentBytes,
    joinBytes: sentBytes - idleBytesPerMs * runMs,
    idleBytesPerSecond: idleBytesPerMs * 1000,
    heapBytes: heap,
    heapAboveLoneBytes: heap - loneBytes,
    sessions,
    falseAlarms,
    stallMs: stalls.max / 1e6,
  }
  // A run takes long, so its figures help even if this fails.
  console.error(JSON.stringify({ members, ...figures }))
  await swarm.prove(plan.requests)
  return figures
}

/** Returns when each member has started, or undefined if the lists are not ready in time. */
async function form(swarm: Swarm, endMs: number): Promise<number[] | undefined> {
  const startsMs: number[] = []
  while (performance.now() < endMs) {
    if (startsMs.length < plan.members) {
      startsMs.push(performance.now())
      await swarm.add()
    } else if (swarm.areListsReady()) return startsMs
    let busyPart: number
    do {
      const before = performance.eventLoopUtilization()
      await sleep(plan.startMs)
      busyPart = performance.eventLoopUtilization(before).utilization
    } while (busyPart > busyPartMax && performance.now() < endMs)
  }
  return undefined
}

/** Agents load modules when they first need them, so a small mesh does everything once. */
async function loadCode(): Promise<WeakRef<object>[]> {
  await using swarm = new Swarm(plan.view)
  for (let i = 0; i < 4; i += 1) await swarm.add()
  await eventually(() => swarm.areListsReady())
  await sleep(2000)
  await swarm.prove(4)
  return swarm.agents.map((agent) => new WeakRef(coreOf(agent).fabric))
}

/** Closed agents stay in memory for a moment, and would make the baseline too high. */
async function whenCollected(closed: readonly WeakRef<object>[]): Promise<void> {
  await eventually(async () => {
    await heapBytes()
    return closed.every((one) => one.deref() === undefined)
  })
}

async function loneHeapBytes(): Promise<number> {
  const before = await heapBytes()
  for (const swarm of lone) await swarm.add()
  return ((await heapBytes()) - before) / loneMembers
}

/** Compiled code is left out: it grows with the time that a process runs, and would flatter large meshes. */
async function heapBytes(): Promise<number> {
  for (let i = 0; i < 3; i += 1) {
    await sleep(100)
    globalThis.gc?.()
  }
  return getHeapSpaceStatistics()
    .filter(({ space_name }) => !/code|trusted/.test(space_name))
    .reduce((sum, { space_used_size }) => sum + space_used_size, 0)
}

function reading(): { readonly atMs: number; readonly bytes: number } {
  return { atMs: performance.now(), bytes: wireBytes() }
}
