// The comparison of one pattern with many that another owner has chosen.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Lease } from '@myelin/assistants'
import { overlapWith } from '../src/feature/leases/bounded-overlap.ts'
import { standingAgainst } from '../src/feature/leases/lease-calls.ts'
import { patternsOverlap } from '../src/path-pattern.ts'

const readings = '[ab][ab][ab]{a,b}{a,b}{a,b}{a,b}'

test('patterns that would take seconds to compare count as their whole folder', () => {
  const lease = (holder: string, pattern: string) =>
    ({ project: 'shop', pattern, holder, isShared: false }) as Lease
  const held = ['src', 'docs'].map((top) =>
    lease('one', `${top}/*${'?'.repeat(120)}z*${readings}*`),
  )
  const wish = { ...lease('other', `src/${'a'.repeat(250)}${readings}`), forMs: 1 }
  assert.deepEqual(standingAgainst(held, { kind: 'take', wish }), held.slice(0, 1))
})

test('a thousand usual patterns are compared exactly', () => {
  const overlaps = overlapWith('src/*/index.{ts,tsx}')
  for (let at = 0; at < 1000; at += 1) assert.equal(overlaps(`src/part-${at}/*.{css,html}`), false)
})

test('no conflict is missed when the work is used up', () => {
  const patterns = ['a', 'A/b', 'a/*.ts', '{a,c/d}/b', 'c/[d]', 'c/d/b', '**/b', 'a/b?', 'e']
  for (const one of patterns) {
    const overlaps = overlapWith(one)
    for (let count = 0; count < 40; count += 1) overlaps(`${readings}/${'a'.repeat(250)}`)
    for (const other of patterns)
      assert.ok(overlaps(other) || !patternsOverlap(one, other), `${one} and ${other}`)
  }
})
