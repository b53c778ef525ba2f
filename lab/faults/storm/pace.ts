// Adapts the work of a storm to the machine. Certificates last minutes, so agents that starve would fail for that alone.

import { cpus } from 'node:os'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Stage } from './stage.ts'

/** What each agent sends at pace 1, to all others in turn. */
const mailsPerSecond = 5
const paceMin = 0.25
/** The pace falls while the processors are busier than this, and rises otherwise. */
const busyShareMax = 0.85
const paceStep = 0.05
const tickMs = 200
const ticksPerStep = 25

export interface Paces {
  readonly lowest: number
  readonly mean: number
}

/** Lets mail become due until the storm is calm. */
export async function keepPace(stage: Stage, isFixed: boolean): Promise<Paces> {
  const { startMs, calmMs } = stage.scene
  let { pace } = stage.scene
  let [lowest, workedMs, lastMs, before] = [pace, 0, startMs, processorTimes()]
  for (let tick = 1; lastMs < calmMs; tick += 1) {
    await sleep(tickMs)
    const nowMs = Math.min(Date.now(), calmMs)
    workedMs += (nowMs - lastMs) * pace
    lastMs = nowMs
    if (!isFixed && tick % ticksPerStep === 0) {
      const now = processorTimes()
      const isBusy = now.busy - before.busy > (now.all - before.all) * busyShareMax
      pace = Math.min(1, Math.max(paceMin, pace + (isBusy ? -paceStep : paceStep)))
      lowest = Math.min(lowest, pace)
      before = now
    }
    stage.change({ pace, mailsDue: Math.floor((workedMs / 1000) * mailsPerSecond) })
  }
  return { lowest, mean: workedMs / (calmMs - startMs) }
}

function processorTimes(): { readonly busy: number; readonly all: number } {
  let [busy, idle] = [0, 0]
  for (const { times } of cpus()) {
    busy += times.user + times.nice + times.sys + times.irq
    idle += times.idle
  }
  return { busy, all: busy + idle }
}
