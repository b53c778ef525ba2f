// The first report of three test vectors of draft-irtf-cfrg-vdaf-18 (Prio3SumVec_0, Prio3SumVec_1 and
// Prio3SumVecWithMultiproof_0). Long values are given by their SHA-256. `myelin conformance vdaf` runs all
// vectors from their files.

import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { test } from 'node:test'
import { hexEncode, utf8Encode } from '@myelin/base'
import { Prio3SumVec, type ReportFault, type SumVecReport } from '@myelin/learning'
import * as fc from 'fast-check'

const count = (length: number) => Uint8Array.from({ length }, (_, at) => at)
const digest = (bytes: Uint8Array) => createHash('sha256').update(bytes).digest('hex')
const context = utf8Encode('some application')
const verifyKey = count(32)
const small = { servers: 2, length: 10, numberMax: 255, chunk: 9, context }
const numbers = [0, 1, 2, 3, 4, 5, 6, 7, 8, 9]

const vectors = [
  {
    name: 'Prio3SumVec_0',
    options: small,
    numbers,
    leader: '974b0a5a397ec604425ce1dc2f6a8416ac3ef35d0e6ac53163da61b6719ddeeb',
    verifiers: [
      'c8fe46f158bf4bdc78df400fa3659f015661003285d2cbb0cef3dd764f92e39b',
      '898e563bb4b9020e4b5d501b111ab2a4eaa9d85a5d12e411485e7b016a7ba3a5',
    ],
    message: 'dff45f49c28b7627a22d3456a0f974c0d7b6470b90cf7878bedb42f007363748',
  },
  {
    name: 'Prio3SumVec_1',
    options: { ...small, servers: 3, length: 3, numberMax: 32_000, chunk: 7 },
    numbers: [10_000, 32_000, 9],
    leader: 'cf83319883e09b99b57ecaa6d89ec0184b46a22c1dc457e74a941b87a10235f8',
    verifiers: [
      'e051b07357543d8bf484838139f1de927a5083f1bb86726e8d2ce10b7dbb0309',
      '923c6ab295d66fad159f708152c6d7fa7f66cc626704b49394cffbb77070ad65',
      'fbc0451783e418c12a5b6128c10df44ddcb19d1817560c26fb464bbf14940f8d',
    ],
    message: '25a6468b3d90c15982c50e0371477d0b8c1ef532c7e4bf16a0341b52848cfb9a',
  },
  {
    name: 'Prio3SumVecWithMultiproof_0',
    options: { ...small, isShort: true },
    numbers,
    leader: '71c8170b8b7aa6fe0523ab71dc303f4fbe02ccb6f8151ee592ee77c4f18daac3',
    verifiers: [
      'fe10dee154e0a435b07f02d11f5b21c398b2ed1f4be6530ef44e465f33896f14',
      '2504712ca6c78952f60cead5f3209ed8bd22b88abe35f25c1128953b3220bfda',
    ],
    message: 'aa997d62b835da9f8e3da5c0a4b3f6917937d376ef35b60423c5434659bf661d',
  },
] as const

function reportOf(sums: Prio3SumVec, list: readonly number[]): SumVecReport {
  return sums.split(list, { nonce: count(16), random: count(sums.randomBytes) })
}

for (const { name, options, numbers: list, leader, verifiers, message } of vectors) {
  test(`${name} gives the shares, checks and sum of the draft`, () => {
    const sums = new Prio3SumVec(options)
    const report = reportOf(sums, list)
    assert.equal(digest(report.inputShares[0]!), leader)
    const checks = report.inputShares.map((inputShare, server) => {
      const check = sums.check(server, verifyKey, { ...report, inputShare })
      assert.ok(check.ok)
      return check.value
    })
    assert.deepEqual(
      checks.map(({ verifier }) => digest(verifier)),
      verifiers,
    )
    const combined = sums.combine(checks.map(({ verifier }) => verifier))
    assert.equal(combined.ok && hexEncode(combined.value), message)
    const shares = checks.map(({ state }) => {
      const accepted = sums.accept(state, count(32).fill(1))
      assert.equal(!accepted.ok && accepted.fault, 'report_seeds_differ')
      const share = combined.ok ? sums.accept(state, combined.value) : combined
      assert.ok(share.ok)
      return sums.sum([share.value, share.value])
    })
    const total = sums.total(shares)
    assert.deepEqual(
      total.ok && total.value,
      list.map((one) => 2 * one),
    )
  })
}

/** What becomes of a report of which the first server has got another share. */
function outcome(
  sums: Prio3SumVec,
  report: SumVecReport,
  changed: Uint8Array,
): ReportFault | 'counted' {
  const verifiers: Uint8Array[] = []
  for (const [server, share] of report.inputShares.entries()) {
    const inputShare = server === 0 ? changed : share
    const check = sums.check(server, verifyKey, { ...report, inputShare })
    if (!check.ok) return check.fault
    verifiers.push(check.value.verifier)
  }
  const combined = sums.combine(verifiers)
  return combined.ok ? 'counted' : combined.fault
}

test('a client cannot send other numbers than those that it has proved to be in range', async () => {
  const sums = new Prio3SumVec(small)
  const report = reportOf(sums, numbers)
  const [share] = report.inputShares
  assert.equal(outcome(sums, report, share!), 'counted')
  await fc.assert(
    fc.property(fc.nat(share!.length - 33), fc.integer({ min: 1, max: 255 }), (at, change) => {
      const changed = share!.slice()
      changed[at]! ^= change
      assert.notEqual(outcome(sums, report, changed), 'counted')
    }),
    { numRuns: 50 },
  )
  assert.equal(outcome(sums, report, share!.subarray(1)), 'report_length_invalid')
  assert.equal(outcome(sums, report, share!.slice().fill(255)), 'number_out_of_field')
})

test('a list that does not fit the options is refused before it is split', () => {
  const sums = new Prio3SumVec(small)
  for (const list of [
    [1],
    [...numbers.slice(1), 256],
    [...numbers.slice(1), -1],
    [0.5, ...numbers.slice(1)],
  ])
    assert.throws(() => reportOf(sums, list), { code: 'LEARNING_OPTION_INVALID' })
})
