// What an operator should know about the queues and workers of an agent.

import { describeError } from '@myelin/base'
import type { HealthLine } from '@myelin/feature'
import type { Keeper } from '../keeper/keeper.ts'
import type { Workers } from './workers.ts'

/** The share of `jobs.bytesMax` from which the store counts as nearly full. */
const fullShare = 0.9

export function jobsHealth(
  keeper: Keeper | undefined,
  workers: Workers,
  bytesMax: number,
): readonly HealthLine[] {
  return [...(keeper === undefined ? [] : keeperHealth(keeper, bytesMax)), ...workerHealth(workers)]
}

function keeperHealth(keeper: Keeper, bytesMax: number): readonly HealthLine[] {
  if (keeper.failure !== undefined) {
    const mend =
      'make room on the disk of the home, or repair it; the queues then go on by themselves'
    return [{ check: 'store', state: 'fault', says: describeError(keeper.failure), mend }]
  }
  const queues = keeper.queues()
  const sum = (state: 'waiting' | 'running' | 'dead') =>
    queues.reduce((all, one) => all + one[state], 0)
  const figures = { waiting: sum('waiting'), running: sum('running'), dead: sum('dead') }
  const says = `${figures.waiting} jobs wait, ${figures.running} run and ${figures.dead} are dead`
  const lines: HealthLine[] = [{ check: 'queues', state: 'ok', says, figures }]
  const unserved = queues.filter(({ waiting, workers }) => waiting > 0 && workers.length === 0)
  if (unserved.length > 0) {
    const names = unserved.slice(0, 5).map(({ queue }) => `"${queue}"`)
    const mend = 'start a worker for the queue, or check its name'
    lines.push({
      check: 'workers',
      state: 'warning',
      says: `jobs wait without a worker in ${names.join(', ')}`,
      mend,
    })
  }
  if (keeper.usedBytes >= fullShare * bytesMax) {
    const mend = 'keep jobs for a shorter time, or raise jobs.bytesMax'
    lines.push({
      check: 'store',
      state: 'warning',
      says: `the jobs take ${keeper.usedBytes} of ${bytesMax} bytes`,
      mend,
    })
  }
  return lines
}

function workerHealth({ all }: Workers): readonly HealthLine[] {
  return all.map((worker) => {
    const { queue, running, concurrency } = worker
    const trouble = [...worker.sources].find((source) => source.trouble !== undefined)?.trouble
    if (trouble === undefined)
      return {
        check: 'worker',
        state: 'ok',
        says: `a worker of "${queue}" runs ${running} of ${concurrency} jobs`,
      }
    const mend = 'check that the keeper of the queue runs, and which roles it gives this agent'
    return {
      check: 'worker',
      state: 'warning',
      says: `a worker of "${queue}" gets no jobs from a keeper: ${trouble}`,
      mend,
    }
  })
}
