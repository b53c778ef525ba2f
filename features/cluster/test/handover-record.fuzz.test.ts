// The record by which locks hand on a state stays short, and never asks too little of a holder.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import {
  decodeRecord,
  encodeRecord,
  holdsFor,
  markOf,
  withOpenLock,
  withRelease,
} from '../src/locks/handover-record.ts'

/** A version is the set of the writes that a copy has, as the bits of a number. */
const includes = (copy: bigint, version: string) => (BigInt(version) & ~copy) === 0n

test('a holder that has the versions of the record has all earlier writes under its lock', async () => {
  const step = fc.tuple(fc.nat(24), fc.oneof(fc.nat(3), fc.nat(500)), fc.boolean())
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 400, size: 'max' }), (steps) => {
      let record = decodeRecord(undefined)
      const [copies, written] = [new Map<number, bigint>(), new Map<string, bigint>()]
      for (const [i, [agent, key, hasSynced]] of steps.entries()) {
        const lock = markOf(`${key}`)
        let copy = copies.get(agent) ?? 0n
        for (const row of record.rows)
          if (hasSynced || holdsFor(row, lock)) copy |= BigInt(row.version)
        assert.ok(includes(copy, `${written.get(lock) ?? 0n}`))
        written.set(lock, (written.get(lock) ?? 0n) | (1n << BigInt(i)))
        copy |= 1n << BigInt(i)
        copies.set(agent, copy)
        const own = { lock, agent: `${agent}`, version: `${copy}`, isWaiving: false }
        record = withRelease(record, { ...own, has: (version) => includes(copy, version) })
      }
    }),
    { numRuns: 30 },
  )
})

test('locks with ever new keys and holders leave a short record', () => {
  let record = decodeRecord(Uint8Array.of(1, 2))
  for (let i = 0; i < 3000; i += 1) {
    const [lock, agent] = [markOf(`task/${i}`), i < 1500 ? 'ann' : `worker ${i}`]
    record = withOpenLock(record, lock)
    if (i % 5 > 0)
      record = withRelease(record, { lock, agent, version: 'v', has: () => true, isWaiving: false })
    assert.ok(encodeRecord(record).length < 8192)
  }
})
