import assert from 'node:assert/strict'
import { test } from 'node:test'
import { verifies } from '@myelin/testkit'
import { bench } from '../bench/overhead.bench.ts'

test('the bench "overhead" measures each cost of security that has a goal', async () => {
  verifies('R196')
  const { rows } = await bench.run({ isQuick: true })
  const goals = new Map(rows.map(({ metric, goal }) => [metric, goal]))
  const expected = [
    [/^handshake, both sides$/, '≤ 5 ms'],
    [/^chain of three by ed25519, verified for the first time$/, '≤ 2,000 µs'],
    [/^encryption, part of the processor time: .*, one after another$/, '≤ 10 %'],
    [/^encryption, part of the processor time: .*, as many as possible$/, '≤ 10 %'],
    [/capability/, '≤ 1 µs'],
    [/^sequence number/, '≤ 1 µs'],
  ] as const
  for (const [pattern, goal] of expected) {
    const found = rows.filter(({ metric }) => pattern.test(metric))
    assert.equal(found.length, 1, String(pattern))
    const [{ metric = '', value = 0 } = {}] = found
    assert.equal(goals.get(metric), goal)
    assert.ok(value > 0, `${metric}: ${value}`)
  }
})
