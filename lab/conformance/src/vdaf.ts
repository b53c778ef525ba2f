// Test vectors of the draft of verifiable distributed aggregation functions (draft-irtf-cfrg-vdaf), for
// sums of lists. Each file has several reports, with all that clients and servers compute on the way.

import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { describeError } from '@myelin/base'
import { type Prio3Engine, Prio3SumVec } from '@myelin/learning'
import { all, expectBytes, failed, hex, judge, readJson, type Verdict } from './crypto-vectors.ts'
import type { AsyncSuite } from './suite.ts'

interface Report {
  readonly measurement: readonly number[]
  readonly nonce: string
  readonly rand: string
  readonly public_share: string
  readonly input_shares: readonly string[]
  readonly verifier_shares: readonly (readonly string[])[]
  readonly verifier_messages: readonly string[]
  readonly out_shares: readonly string[]
}

interface VectorFile {
  readonly shares: number
  readonly length: number
  readonly max_measurement: number
  readonly chunk_length: number
  readonly ctx: string
  readonly verify_key: string
  readonly reports: readonly Report[]
  readonly agg_shares: readonly string[]
  readonly agg_result: readonly number[]
}

/** The suite with the arithmetic on an engine, or on the processor. */
export const vdafOn = (engine?: Prio3Engine): AsyncSuite => ({
  name: 'vdaf',
  describes: 'sums of lists that several servers add up without seeing them',
  async *run(directory) {
    const names = readdirSync(directory).filter((name) => /^Prio3SumVec.*_\d+\.json$/.test(name))
    for (const file of names.sort()) {
      const vector = readJson<VectorFile>(join(directory, file))
      const sums = new Prio3SumVec({
        servers: vector.shares,
        length: vector.length,
        numberMax: vector.max_measurement,
        chunk: vector.chunk_length,
        context: hex(vector.ctx),
        isShort: file.includes('WithMultiproof'),
      })
      const accepted: (readonly bigint[])[][] = vector.agg_shares.map(() => [])
      for (const [at, report] of vector.reports.entries()) {
        const verdict = await checkReport({ sums, engine }, vector, report, accepted).catch(
          (error) => failed(`threw ${describeError(error)}`),
        )
        yield judge(file, `report ${at}`, () => verdict)
      }
      yield judge(file, 'sum', () => checkSum(sums, vector, accepted))
    }
  },
})

export const vdaf = vdafOn()

async function checkReport(
  { sums, engine }: { readonly sums: Prio3SumVec; readonly engine: Prio3Engine | undefined },
  vector: VectorFile,
  report: Report,
  accepted: (readonly bigint[])[][],
): Promise<Verdict> {
  const nonce = hex(report.nonce)
  const list = [report.measurement, { nonce, random: hex(report.rand) }] as const
  const sent = engine ? await sums.splitOn(engine, ...list) : sums.split(...list)
  const verdicts = [expectBytes('public share', sent.publicShare, hex(report.public_share))]
  const [shares = []] = report.verifier_shares
  const checking = report.input_shares.map(async (share, server) => {
    const inputShare = hex(share)
    verdicts.push(expectBytes(`input share ${server}`, sent.inputShares[server], inputShare))
    const received = { nonce, publicShare: hex(report.public_share), inputShare }
    const given = [server, hex(vector.verify_key), received] as const
    return engine ? await sums.checkOn(engine, ...given) : sums.check(...given)
  })
  const checks = await Promise.all(checking)
  for (const [server, check] of checks.entries()) {
    if (!check.ok) return failed(`server ${server}: ${check.fault}`)
    const expected = hex(shares[server] ?? '')
    verdicts.push(expectBytes(`verifier ${server}`, check.value.verifier, expected))
  }
  const combined = sums.combine(shares.map(hex))
  if (!combined.ok) return failed(combined.fault)
  verdicts.push(expectBytes('message', combined.value, hex(report.verifier_messages[0] ?? '')))
  for (const [server, check] of checks.entries()) {
    const share = check.ok ? sums.accept(check.value.state, combined.value) : check
    if (!share.ok) return failed(share.fault)
    const expected = hex(report.out_shares[server] ?? '')
    verdicts.push(expectBytes(`share ${server}`, sums.sum([share.value]), expected))
    accepted[server]?.push(share.value)
  }
  return all(...verdicts)
}

function checkSum(
  sums: Prio3SumVec,
  vector: VectorFile,
  accepted: readonly (readonly (readonly bigint[])[])[],
): Verdict {
  const shares = accepted.map((numbers) => sums.sum(numbers))
  const verdicts = shares.map((share, server) =>
    expectBytes(`sum of server ${server}`, share, hex(vector.agg_shares[server] ?? '')),
  )
  const total = sums.total(shares)
  if (!total.ok) return failed(total.fault)
  const isRight = total.value.join() === vector.agg_result.join()
  return all(...verdicts, isRight || failed(`the sum is ${total.value}`))
}
