// Jobs beside BullMQ and a work queue of JetStream (docs/guides/jobs/queues.md). In all, submitter and worker are processes of
// their own, and a job and its result are synced to the same disk before they are confirmed. Myelin also encrypts, and
// signs each result.

import { describeError } from '@myelin/base'
import {
  type Bench,
  type BenchOptions,
  type Contest,
  costOf,
  defineBench,
  type Goal,
  median,
} from './harness.ts'
import { Crew, type Place, type Turn } from './jobs/crew.ts'
import { growth, growthTitle, sleeping, stepping, stepsTitle } from './jobs/workflows.ts'

const rivals = { bullmq: 'BullMQ', jetStream: 'JetStream' } as const
const peers = Object.values(rivals)
/** It stands beside the rate of a queue in NATS. */
const floor = 'bare nats.js, same writes'
/** A queue in a broker competes with the rival on the same server. `lone` bounds the time of one job. */
const brokerGoals: Partial<
  Record<Place, { readonly peer: string; readonly rate: Goal; readonly lone: number }>
> = {
  Redis: { peer: rivals.bullmq, rate: { peer: rivals.bullmq, atLeast: 1 }, lone: 1.5 },
  NATS: { peer: rivals.jetStream, rate: { peer: floor, atLeast: 0.8 }, lone: 1 },
}

export const bench: Bench = defineBench({
  name: 'jobs',
  summary: 'Durable jobs, beside BullMQ on Redis and a work queue of JetStream.',
  open: async (options) => ({
    contests: contestsOf(options),
    [Symbol.asyncDispose]: async () => {},
  }),
})

async function* contestsOf(options: BenchOptions): AsyncGenerator<Contest> {
  const { only = '', size = options.isQuick ? 2000 : 1_000_000 } = options
  const backlog = `${size.toLocaleString('en-US')} jobs waiting`
  const keyedCount = options.isQuick ? 1000 : 20_000
  const keyed = `${keyedCount.toLocaleString('en-US')} jobs with keys`
  const count = options.isQuick ? 100 : 100_000
  const sleepers = (['submitter', 'Redis', 'NATS'] as const).map((place) => ({
    place,
    title: `${count.toLocaleString('en-US')} jobs asleep in ${place === 'submitter' ? 'SQLite' : place}`,
  }))
  const asleep = sleepers.filter(
    ({ title }) => only === '' || (/asleep/.test(only) && title.includes(only)),
  )
  if (only.startsWith(growthTitle)) return yield* growth(options)
  if (
    only === '' ||
    ![backlog, keyed, stepsTitle, growthTitle, ...asleep.map(({ title }) => title)].some((title) =>
      title.includes(only),
    )
  )
    yield* running(options, ['submitter', 'third', 'Redis', 'NATS'])
  if (growthTitle.includes(only)) yield* growth(options)
  if (stepsTitle.includes(only)) yield* stepping(options)
  for (const { title, place } of asleep) yield* sleeping(title, { place, count }, options)
  if (keyed.includes(only)) yield* growing(keyed, keyedCount)
  if (backlog.includes(only)) yield* waiting(backlog, size)
}

async function* running(
  { isQuick = false, note }: BenchOptions,
  places: readonly Place[],
): AsyncGenerator<Contest> {
  await using open = new AsyncDisposableStack()
  const others: [string, Crew][] = []
  for (const [rival, name] of Object.entries(rivals))
    try {
      others.push([name, open.use(await Crew.rival(rival as keyof typeof rivals))])
    } catch (error) {
      note?.(`${name} is left out: ${describeError(error)}`)
    }
  for (const queue of places) {
    const goal = brokerGoals[queue]
    const beside = others.filter(([name]) => name === (goal?.peer ?? name))
    if (goal !== undefined && beside.length === 0) continue
    await using crew = await Crew.myelin(queue)
    const where =
      queue === 'submitter' ? '' : `, queue in ${queue === 'third' ? 'a third agent' : queue}`
    const crews = [['myelin', crew] as const, ...beside]
    const turnMs = isQuick ? 50 : 3000
    await using bare = queue === 'NATS' ? await Crew.rival('bareRecords') : undefined
    const floors = bare === undefined ? [] : [[floor, bare] as const]
    const many = `100 in flight${where}`
    yield {
      title: many,
      metrics: [
        {
          metric: many,
          unit: 'jobs/s',
          goals: goal ? [goal.rate] : peers.map((peer) => ({ peer, atLeast: 2 })),
        },
        costOf(many),
      ],
      contenders: [...crews, ...floors].map(([name, one]) => ({
        name,
        sample: () => one.jobs(100, turnMs).then(({ perSecond, costUs }) => [perSecond, costUs]),
      })),
    }
    const lone = `submit to result, 1 in flight${where}`
    yield {
      title: lone,
      metrics: [
        {
          metric: lone,
          unit: 'ms',
          goals: (goal ? [goal.peer] : peers).map((peer) => ({ peer, atMost: goal?.lone ?? 1 })),
        },
      ],
      contenders: crews.map(([name, one]) => ({
        name,
        sample: async () => [(await one.jobs(1, turnMs)).medianMs],
      })),
    }
    yield alone(`parts of one job${where}`, 'parts/s', { atLeast: 100_000 }, () =>
      crew.submitter.ask('parts', isQuick ? 100 : 300_000),
    )
    yield alone(`cancel until the handler's signal${where}`, 'ms', { atMost: 50 }, async () => {
      const times: number[] = []
      while (times.length < (isQuick ? 1 : 21)) {
        const calledMs = await crew.submitter.ask<number>('cancel')
        times.push((await crew.worker.ask<number>('abortedMs')) - calledMs)
      }
      return median(times)
    })
    yield alone(
      `worker killed until its job runs elsewhere${where}`,
      'ms',
      { atMost: 2000 },
      async () => {
        await crew.addWorker()
        return await crew.submitter.ask('failOver')
      },
    )
  }
}

async function* growing(title: string, count: number): AsyncGenerator<Contest> {
  await using crew = await Crew.myelin('submitter')
  const peer = `${(count / 10).toLocaleString('en-US')} jobs`
  yield {
    title,
    metrics: ['page through', 'run'].map((verb) => ({
      metric: `processor time to ${verb} ${title}`,
      unit: 'ms',
      goals: [{ peer, atMost: 11 }],
    })),
    contenders: [
      { name: 'myelin', sample: () => crew.submitter.ask<number[]>('growth', count) },
      { name: peer, sample: () => crew.submitter.ask<number[]>('growth', count / 10) },
    ],
  }
}

async function* waiting(title: string, size: number): AsyncGenerator<Contest> {
  await using large = await Crew.myelin('submitter')
  await using small = await Crew.myelin('submitter')
  await large.submitter.ask('fill', { count: size, flying: 100 })
  await small.submitter.ask('fill', { count: size / 100, flying: 100 })
  const sample = async (crew: Crew) => {
    const { medianMs } = await crew.submitter.ask<Turn>('fill', { count: 200, flying: 1 })
    return [medianMs, ...(await crew.submitter.ask<number[]>('memory'))]
  }
  const units = { 'a submit': 'ms', heap: 'MB', 'memory of the process': 'MB' }
  yield {
    title,
    metrics: Object.entries(units).map(([metric, unit]) => ({
      metric: `${metric}, ${title}`,
      unit,
    })),
    contenders: [
      { name: 'myelin', sample: () => sample(large) },
      { name: `${(size / 100).toLocaleString('en-US')} waiting`, sample: () => sample(small) },
    ],
  }
}

function alone(
  title: string,
  unit: string,
  goal: { readonly atLeast: number } | { readonly atMost: number },
  measure: () => Promise<number>,
): Contest {
  const contenders = [{ name: 'myelin', sample: async () => [await measure()] }]
  return { title, metrics: [{ metric: title, unit, goals: [goal] }], contenders }
}
