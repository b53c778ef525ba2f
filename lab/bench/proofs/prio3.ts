// The whole calls of Prio3 for an upload of 10,000 values, beside the BigInt code of the last release. That code comes
// from git, and has to give the same bytes.

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { type Prio3Engine, Prio3SumVec } from '@myelin/learning'
import { releasedCommit } from '../../faults/storm/released.ts'
import type { BenchOptions, Contender, Contest, Goal } from '../harness.ts'

const root = join(import.meta.dirname, '../../..')
const peer = 'BigInt of 0.1.0'
const calls = ['split', 'check by the first server', 'check by the second server']

export interface Upload {
  readonly length: number
  /** Trainings use the short field. */
  readonly isShort: boolean
}

interface Way {
  readonly name: string
  readonly Sums?: typeof Prio3SumVec
  readonly engine?: Prio3Engine
}

export async function prio3Contests({ isQuick, note }: BenchOptions): Promise<Contest[]> {
  const Sums = await releasedSums()
  if (Sums === undefined)
    note?.('this clone lacks the last release, so Prio3 has nothing beside it')
  const ways = [{ name: 'myelin' }, ...(Sums === undefined ? [] : [{ name: peer, Sums }])]
  const length = isQuick ? 500 : 10_000
  return [true, false].map((isShort) =>
    uploadContest({ length, isShort }, ways, [{ peer, atMost: 0.2 }]),
  )
}

/** The times of one upload in each way. A way that gives other bytes than the others ends the run. */
export function uploadContest(
  { length, isShort }: Upload,
  ways: readonly Way[],
  goals: readonly Goal[] = [],
): Contest {
  const title = `Prio3, ${length.toLocaleString('en-US')} values, field of ${isShort ? 64 : 128} bits`
  const numbers = Array.from({ length }, (_, at) => at % 4)
  const how = { nonce: new Uint8Array(16), random: new Uint8Array(128).map((_, at) => at) }
  let expected: Buffer | undefined
  const contenderOf = ({ name, Sums = Prio3SumVec, engine }: Way): Contender => ({
    name,
    sample: async () => {
      const sums = new Sums({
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
  const metrics = calls.map((call) => ({ metric: `${title}: ${call}`, unit: 'ms', goals }))
  return {
    title,
    metrics: [...metrics, { metric: `${title}: upload`, unit: 'B' }],
    contenders: ways.map(contenderOf),
  }
}

async function releasedSums(): Promise<typeof Prio3SumVec | undefined> {
  const sources = `${releasedCommit}:packages/learning/src`
  let input: Buffer
  try {
    input = execFileSync('git', ['archive', sources, 'prio3', 'errors.ts'], {
      cwd: root,
      stdio: 'pipe',
    })
  } catch {
    return undefined
  }
  // Inside the repository, so that its imports find the packages.
  mkdirSync(join(root, 'dist'), { recursive: true })
  const folder = mkdtempSync(join(root, 'dist', 'prio3-'))
  try {
    execFileSync('tar', ['-xf', '-'], { cwd: folder, input })
    return (await import(pathToFileURL(join(folder, 'prio3/prio3-sum-vec.ts')).href)).Prio3SumVec
  } finally {
    rmSync(folder, { recursive: true })
  }
}
