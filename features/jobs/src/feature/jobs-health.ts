// What an operator should know about the queues and workers of an agent.

import { describeError } from '@myelin/base'
import type { HealthLine } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import { adviceOn } from '@myelin/storage'
import type { JobStatus } from '../backend.ts'
import type { Keeper } from '../keeper/keeper.ts'
import { deletionAdvice } from '../keeper/reopening-store.ts'
import type { Overview, QueueLoad } from '../overview.ts'
import { isChangedCode } from '../steps/journal-fit.ts'
import type { QueueWorker } from '../worker.ts'
import { workerHint } from './names.ts'
import type { Workers } from './workers.ts'

/** The share of `jobs.bytesMax` from which the store counts as nearly full. */
const fullShare = 0.9
const namedMax = 5
const lookedMax = 20

export interface HealthParts {
  readonly bytesMax: number
  readonly overviews: readonly Overview[]
  nameOf(agent: AgentId): string | undefined
}

export function jobsHealth(
  keeper: Keeper | undefined,
  workers: Workers,
  parts: HealthParts,
): readonly HealthLine[] {
  return [
    ...parts.overviews.flatMap((one) => [totals(one), ...queueWarnings(one.queues, parts.nameOf)]),
    ...(keeper === undefined ? [] : keeperHealth(keeper, parts)),
    ...workers.all.map(workerHealth),
    ...deadlocks(workers),
  ]
}

function* keeperHealth(keeper: Keeper, { bytesMax }: HealthParts): Generator<HealthLine> {
  if (keeper.failure !== undefined) {
    const mend = adviceOn(keeper.failure) ?? 'read the log of the agent'
    return yield { check: 'store', state: 'fault', says: describeError(keeper.failure), mend }
  }
  if (keeper.usedBytes >= fullShare * bytesMax)
    yield warning(
      'store',
      `the jobs take ${keeper.usedBytes} of ${bytesMax} bytes`,
      `${deletionAdvice}, or raise jobs.bytesMax`,
    )
}

function totals({ title, queues }: Overview): HealthLine {
  const counts = (['waiting', 'running', 'dead'] as const)
    .filter((state) => queues.every((one) => one[state] !== undefined))
    .map((state) => [state, queues.reduce((sum, one) => sum + (one[state] ?? 0), 0)] as const)
  const oldestSeconds = Math.floor(
    queues.reduce((most, one) => Math.max(most, one.oldestAgeMs), 0) / 1000,
  )
  const listed = counts.map(([state, count]) => `${count} ${state}`).join(', ')
  const oldest = oldestSeconds === 0 ? '' : `; the oldest waiting one is ${oldestSeconds} s old`
  const says = `jobs${title === undefined ? '' : ` in ${title}`}: ${listed}${oldest}`
  return {
    check: 'queues',
    state: 'ok',
    says,
    figures: { ...Object.fromEntries(counts), oldest_seconds: oldestSeconds },
  }
}

function* queueWarnings(
  queues: readonly QueueLoad[],
  nameOf: HealthParts['nameOf'],
): Generator<HealthLine> {
  const waitingIn = (fits: (queue: QueueLoad) => boolean) => {
    const all = queues.filter((one) => one.waiting > 0 && fits(one))
    const named = all
      .slice(0, namedMax)
      .map(
        ({ queue, waiting, oldestAgeMs }) =>
          `"${queue}" (${waiting}, for up to ${Math.floor(oldestAgeMs / 1000)} s)`,
      )
    return named.join(', ') + (all.length > namedMax ? ` and ${all.length - namedMax} more` : '')
  }
  const unserved = waitingIn(({ workers }) => workers.every(({ isDraining }) => isDraining))
  if (unserved !== '')
    yield warning('workers', `jobs wait without a worker in ${unserved}`, workerHint)
  const paused = waitingIn(({ isPaused }) => isPaused)
  if (paused !== '')
    yield warning(
      'paused',
      `jobs wait in paused queues: ${paused}`,
      'run "myelin job resume QUEUE"',
    )
  const failing = queues.flatMap(({ queue, workers }) =>
    workers.filter(({ isFailing }) => isFailing).map(({ agent }) => ({ queue, agent })),
  )
  for (const { queue, agent } of failing.slice(0, namedMax)) {
    const name = nameOf(agent)
    yield warning(
      'failing',
      `the worker ${name ? `${name} (${agent})` : agent} fails every job of "${queue}"`,
      'read the errors in the log of that worker',
    )
  }
}

/** Looks at the newest jobs of queues that have workers, for those that a deploy has stopped. */
export async function deployHealth(overviews: readonly Overview[]): Promise<readonly HealthLine[]> {
  const texts = async (
    state: 'waiting' | 'delayed',
    describe: (job: JobStatus) => string | false,
  ) => {
    const looks = overviews.flatMap(({ queues, latest }) =>
      queues
        .filter((one) => (one[state] ?? 0) > 0 && one.workers.length > 0)
        .slice(0, namedMax)
        .map(({ queue }) => latest(lookedMax, { queue, state }).catch(() => [])),
    )
    return [...new Set((await Promise.all(looks)).flat().flatMap((job) => describe(job) || []))]
  }
  const [unserved, held] = await Promise.all([
    texts(
      'waiting',
      ({ queue, version, workers }) =>
        version !== undefined &&
        workers === 0 &&
        `jobs of "${queue}" wait for a worker of version ${version}`,
    ),
    texts(
      'delayed',
      ({ queue, error = '' }) =>
        isChangedCode(error) && `jobs of "${queue}" wait because their code has changed`,
    ),
  ])
  return [
    ...unserved.map((says) => warning('versions', says, 'start a worker with that version')),
    ...held.map((says) =>
      warning('code', says, 'deploy code that fits, or answer their questions'),
    ),
  ]
}

function workerHealth(worker: QueueWorker): HealthLine {
  const { queue, running, concurrency, keptResults } = worker
  const trouble = [...worker.sources].find((source) => source.trouble !== undefined)?.trouble
  if (trouble !== undefined) {
    const kept = keptResults === 0 ? '' : `; finished jobs that wait for the keeper: ${keptResults}`
    return warning(
      'worker',
      `a worker of "${queue}" gets no jobs from a keeper: ${trouble}${kept}`,
      'check that the keeper or broker of the queue runs, and that the agents admit each other with the right roles',
    )
  }
  if (worker.isFailing)
    return warning('worker', `a worker of "${queue}" fails every job`, 'read the errors in its log')
  return {
    check: 'worker',
    state: 'ok',
    says: `a worker of "${queue}" runs ${running} of ${concurrency} jobs`,
  }
}

function* deadlocks({ all, waits }: Workers): Generator<HealthLine> {
  for (const [queue, workers] of Map.groupBy(all, (worker) => worker.queue)) {
    const blocked = waits.blockedBy(queue)
    const isBlocked = ({ jobs, concurrency }: QueueWorker) =>
      jobs.filter((id) => blocked.has(id)).length >= concurrency
    if (workers.every(isBlocked))
      yield warning(
        'slots',
        `all slots of "${queue}" at this agent wait for jobs of the same queue`,
        'use job.child, give the child jobs a queue of their own, or start another worker',
      )
  }
}

function warning(check: string, says: string, mend: string): HealthLine {
  return { check, state: 'warning', says, mend }
}
