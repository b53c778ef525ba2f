// The whole calls of Prio3 for an upload of 10,000 values.

import assert from 'node:assert/strict'
import { type Prio3Engine, Prio3SumVec } from '@myelin/learning'
import type { BenchOptions, Contender, Contest } from '../harness.ts'

const calls = ['split', 'check by the first server', 'check by the second server']

export interface Upload {
  readonly length: number
  /** Trainings use the short field. */
  readonly isShort: boolean
}

interface Way {
  readonly name: string
  readonly engine?: Prio3Engine
}

export async function prio3Contests({ isQuick }: BenchOptions): Promise<Contest[]> {
  const length = isQuick ? 500 : 10_000
  return [true, false].map((isShort) => uploadContest({ length, isShort }, [{ name: 'myelin' }]))
}

/** The times of one upload in each way. A way that gives other bytes than the others ends the run. */
export function uploadContest({ length, isShort }: Upload, ways: readonly Way[]): Contest {
  const title = `Prio3, ${length.toLocaleString('en-US')} values, field of ${isShort ? 64 : 128} bits`
  const numbers = Array.from({ length }, (_, at) => at % 4)
  const how = { nonce: new Uint8Array(16), random: new Uint8Array(128).map((_, at) => at) }
  let expected: Buffer | undefined
  const contenderOf = ({ name, engine }: Way): Contender => ({
    name,
    sample: async () => {
      const sums = new Prio3SumVec({
        servers: 2,
        length,
        numberMax: 3,
        context: new Uint8Array(0),
        isShort,
      })
      const times: number[] = []
      const timed = async <Value>(call: () => Value | Promise<Value>): Promise<Value> => {
        const startedMs = performance.now()
        const value = await call()
        times.push(performance.now() - startedMs)
        return value
      }
      const report = await timed(() =>
        engine ? sums.splitOn(engine, numbers, how) : sums.split(numbers, how),
      )
      const sent = [report.publicShare, ...report.inputShares]
      const made = [...sent]
      for (const [server, inputShare] of report.inputShares.entries()) {
        const given = [server, new Uint8Array(32), { ...report, inputShare }] as const
        const check = await timed(() =>
          engine ? sums.checkOn(engine, ...given) : sums.check(...given),
        )
        assert.ok(check.ok)
        made.push(check.value.verifier, sums.sum([check.value.state.numbers]))
      }
      expected ??= Buffer.concat(made)
      assert.ok(expected.equals(Buffer.concat(made)), `${name} gives other bytes`)
      return [...times, Buffer.concat(sent).length]
    },
  })
  const metrics = calls.map((call) => ({ metric: `${title}: ${call}`, unit: 'ms' }))
  return {
    title,
    metrics: [...metrics, { metric: `${title}: upload`, unit: 'B' }],
    contenders: ways.map(contenderOf),
  }
}
