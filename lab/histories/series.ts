// Runs histories in series, each of which has new agents, and shortens a history that fails.

import { SeededRandom } from '@myelin/testkit'
import { claims } from './claims.ts'
import { clusterOf } from './cluster.ts'
import { type Counts, noCounts, Play, Violation } from './play.ts'
import { serverGround } from './server-ground.ts'
import { simulatedGround } from './simulated-ground.ts'
import type { Step, Subject } from './steps.ts'
import { vault } from './vault.ts'
import { agentNames, World } from './world.ts'

const subjects = {
  vault,
  claims,
  raft: clusterOf('raft'),
  pbft: clusterOf('pbft'),
  etcd: clusterOf('server'),
  nats: clusterOf('server'),
} satisfies Record<string, Subject>

export type StoreName = keyof typeof subjects
export const storeNames = Object.keys(subjects) as readonly StoreName[]

/** Histories that run on the same agents, one after the other. */
export const seriesLength = 50

export interface Series {
  readonly of: StoreName
  readonly seed: number
  /** The number of the first history, and how many follow each other. */
  readonly from: number
  readonly count: number
  /** The numbers of the steps that are played. The default is all. */
  readonly steps?: readonly number[] | undefined
  /** The server, for etcd and NATS. */
  readonly url?: string | undefined
}

export interface Failure {
  readonly series: Series
  readonly rule: string
  readonly message: string
  readonly log: readonly string[]
}

/** Stops at the first history that fails, which is then the last of the failure's series. */
export async function runSeries(series: Series, counts: Counts): Promise<Failure | undefined> {
  const { of, seed, from, count, url } = series
  const subject: Subject = subjects[of]
  const names = agentNames.slice(0, subject.agents)
  const ground =
    url === undefined ? simulatedGround(`${seed}/${from}`, names) : await serverGround(url, names)
  await using world = await World.open(ground, subject.agents)
  await new Play(world, 0, counts).connected()
  await subject.found(world)
  for (let number = from; number < from + count; number += 1) {
    const play = new Play(world, number, counts)
    const steps = stepsOf(series, number).filter((_, i) => series.steps?.includes(i) ?? true)
    process.on('unhandledRejection', play.fail)
    try {
      await play.run(subject, steps)
    } catch (error) {
      const { message, stack = message } = error as Error
      const found =
        error instanceof Violation
          ? { rule: error.rule, message }
          : { rule: message, message: stack }
      return { ...found, series: { ...series, count: number - from + 1 }, log: [...play.log] }
    } finally {
      process.off('unhandledRejection', play.fail)
    }
  }
  return undefined
}

/** Leaves out the histories before the one that fails, and then its steps, as long as it breaks the same rule. */
export async function shrink(failure: Failure): Promise<Failure> {
  const attempt = async (series: Series) => {
    const again = await runSeries(series, noCounts())
    return again?.rule === failure.rule ? again : undefined
  }
  const from = failure.series.from + failure.series.count - 1
  const steps = failure.series.steps ?? [...stepsOf(failure.series, from).keys()]
  let shortest = await attempt({ ...failure.series, from, count: 1, steps })
  if (shortest === undefined) return failure
  for (const step of steps.toReversed()) {
    const { series }: Failure = shortest
    shortest =
      (await attempt({ ...series, steps: series.steps?.filter((one) => one !== step) })) ?? shortest
  }
  return shortest
}

export function describeFailure({ series, message, log }: Failure): string {
  const { of, seed, from, count, steps } = series
  const chosen = steps === undefined ? '' : ` --steps=${steps}`
  const command = `npm run lab -- histories --of ${of} --seed ${seed} --from ${from} --count ${count}${chosen}`
  return [`${of}: ${message}`, ...log.slice(-80), `again: ${command}`].join('\n')
}

/** The four stores of a cluster get the same histories. */
function stepsOf({ of, seed }: Series, number: number): readonly Step[] {
  return subjects[of].draw(new SeededRandom(`${seed}/${number}`), number)
}
