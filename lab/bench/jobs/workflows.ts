// Steps beside DBOS on a local PostgreSQL, and what sleeping jobs cost. Both sync a step before it returns.

import { setTimeout } from 'node:timers/promises'
import { describeError } from '@myelin/base'
import type { BenchOptions, Contender, Contest } from '../harness.ts'
import { Crew, type Place } from './crew.ts'

export const stepsTitle = 'stored steps'

export async function* stepping({ isQuick, note }: BenchOptions): AsyncGenerator<Contest> {
  await using rival = await Crew.dbos().catch(
    (error) => void note?.(`DBOS is left out: ${describeError(error)}`),
  )
  for (const isSolo of [true, false]) {
    await using crew = await (isSolo ? Crew.solo() : Crew.myelin('submitter'))
    for (const flying of [1, 64]) {
      const title = `${stepsTitle}, ${flying} in flight${isSolo ? '' : ', queue in another process'}`
      const terms = { flying, turnMs: isQuick ? 50 : 1000 }
      yield {
        title,
        metrics: [
          {
            metric: title,
            unit: 'steps/s',
            goals: [{ peer: 'DBOS', atLeast: flying === 1 ? 1 : 2 }],
          },
        ],
        contenders: Object.entries({ myelin: crew, ...(rival && { DBOS: rival }) }).map(
          ([name, { submitter }]) => ({
            name,
            sample: async () => [await submitter.ask<number>('steps', terms)],
          }),
        ),
      }
    }
  }
}

export const growthTitle = 'cost of long workflows'

/** The processor time of a long loop beside a short one, and of children beside plain jobs, with that of a broker. */
export async function* growth({ isQuick, note, only = '' }: BenchOptions): AsyncGenerator<Contest> {
  const [turns, children] = isQuick ? [5, 50] : [300, 1000]
  for (const place of ['submitter', 'Redis', 'NATS'] as const) {
    const where = `${growthTitle} in ${place === 'submitter' ? 'SQLite' : place}`
    if (!where.includes(only) && !only.startsWith(where)) continue
    await using crew = await Crew.myelin(place).catch(
      (error) => void note?.(`${where} is left out: ${describeError(error)}`),
    )
    if (crew === undefined) continue
    const costOf = (call: string, count: number) => async (): Promise<number[]> => {
      const beforeUs = crew.usedUs
      await crew.submitter.ask(call, count)
      return [(crew.usedUs - beforeUs) / 1000]
    }
    const contest = (
      what: string,
      own: () => Promise<number[]>,
      peer: Contender,
      atMost: number,
    ): Contest => ({
      title: `${where}, ${what}`,
      metrics: [
        {
          metric: `processor time, ${where}, ${what}`,
          unit: 'ms',
          goals: [{ peer: peer.name, atMost }],
        },
      ],
      contenders: [{ name: 'myelin', sample: own }, peer],
    })
    const tenth = { name: 'a tenth of the turns', sample: costOf('turns', turns) }
    yield contest(
      `${(10 * turns).toLocaleString('en-US')} turns`,
      costOf('turns', 10 * turns),
      tenth,
      12,
    )
    const plain = { name: 'plain jobs', sample: costOf('plainJobs', children) }
    yield contest(
      `${children.toLocaleString('en-US')} children`,
      costOf('children', children),
      plain,
      3,
    )
  }
}

/** One agent submits, works and lists. The processor time includes that of the broker. */
export async function* sleeping(
  title: string,
  { place, count }: { readonly place: Place; readonly count: number },
  { isQuick, note }: BenchOptions,
): AsyncGenerator<Contest> {
  await using crew = await Crew.myelin(place).catch(
    (error) => void note?.(`${title} is left out: ${describeError(error)}`),
  )
  if (crew === undefined) return
  const heapMb = async (): Promise<number> => (await crew.submitter.ask<[number]>('memory'))[0]
  const [batch, idleMs] = isQuick ? [count, 50] : [5000, 4000]
  await crew.submitter.ask('sleep', 100)
  const beforeMb = await heapMb()
  for (let done = 0; done < count; done += batch) await crew.submitter.ask('sleep', batch)
  const sample = async (): Promise<number[]> => {
    const beforeUs = crew.usedUs
    await setTimeout(idleMs)
    return [(crew.usedUs - beforeUs) / idleMs, (await heapMb()) - beforeMb]
  }
  yield {
    title,
    metrics: [
      // That leaves 2.5 µs for each job in a poll of 10 s, which is too little to read it.
      { metric: `processor time in a second, ${title}`, unit: 'ms', goals: [{ atMost: 25 }] },
      { metric: `further heap after a listing, ${title}`, unit: 'MB', goals: [{ atMost: 20 }] },
    ],
    contenders: [{ name: 'myelin', sample }],
  }
}
