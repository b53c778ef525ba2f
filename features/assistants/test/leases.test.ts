import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { AgentId } from '@myelin/identity'
import * as fc from 'fast-check'
import {
  type Lease,
  type LeaseWish,
  normalPattern,
  patternsOverlap,
  takeLease,
} from '../src/index.ts'

const wish = (holder: string, pattern: string, isShared = false): LeaseWish => ({
  project: 'shop',
  pattern,
  holder: holder as AgentId,
  holderName: `${holder}@laptop`,
  isShared,
  forMs: 1000,
})

function take(held: readonly Lease[], wanted: LeaseWish, nowMs = 10): Lease | readonly Lease[] {
  const taken = takeLease(held, wanted, { nowMs, lastFence: 0 })
  return taken.isHeld ? taken.lease : taken.by
}

test('two assistants cannot hold the same files, unless both share them', () => {
  const first = take([], wish('a', 'src/api')) as Lease
  assert.deepEqual(take([first], wish('b', 'src/api/user.ts')), [first])
  assert.deepEqual(take([first], wish('b', 'src/api/user.ts', true)), [first])
  assert.ok('fence' in take([first], wish('b', 'src/web')))
  const shared = take([], wish('a', '**/*.md', true)) as Lease
  assert.ok('fence' in take([shared], wish('b', 'docs', true)))
})

test('a lease that has ended does not count, and its successor has a higher number', () => {
  const first = take([], wish('a', 'deploy')) as Lease
  const taken = takeLease([first], wish('b', 'deploy'), { nowMs: 2000, lastFence: first.fence })
  assert.ok(taken.isHeld && taken.lease.fence > first.fence)
})

test('renewing a lease keeps its number and its beginning', () => {
  const first = take([], wish('a', 'deploy')) as Lease
  const again = take([first], wish('a', 'deploy'), 500) as Lease
  assert.deepEqual([again.fence, again.sinceMs, again.untilMs], [first.fence, 10, 1500])
})

test('patterns overlap if and only if some path matches both', async () => {
  // Small alphabets make overlaps frequent, and all paths can be tried.
  const part = fc.constantFrom('a', 'b', '*', 'a*', '*b', '**')
  const pattern = fc.array(part, { minLength: 1, maxLength: 3 }).map((parts) => parts.join('/'))
  const paths = pathsOf(['a', 'b', 'ab', 'ba', 'aab'], 6)
  const property = fc.property(pattern, pattern, (one, other) => {
    const expected = paths.some((path) => matches(one, path) && matches(other, path))
    assert.equal(patternsOverlap(one, other), expected, `${one} and ${other}`)
    assert.equal(patternsOverlap(other, one), expected)
  })
  await fc.assert(property, { seed: 7, numRuns: 150 })
})

test('stars within a name overlap if and only if some name matches both', async () => {
  const word = fc.string({ unit: fc.constantFrom('a', 'b', '*'), minLength: 1, maxLength: 4 })
  const single = word.filter((one) => one !== '**')
  const names = pathsOf(['a', 'b'], 7).map((path) => path.replaceAll('/', ''))
  const property = fc.property(single, single, (one, other) => {
    const expected = names.some((name) => matches(one, name) && matches(other, name))
    assert.equal(patternsOverlap(one, other), expected, `${one} and ${other}`)
  })
  await fc.assert(property, { seed: 7, numRuns: 300 })
})

test('one path has one pattern, however it is written', () => {
  for (const written of ['src/api', './src//api/', 'src\\api', 'src/./api'])
    assert.equal(normalPattern(written), 'src/api')
})

/** A folder matches everything in it. */
function matches(pattern: string, path: string): boolean {
  const source = pattern
    .split('/')
    .map((part) => (part === '**' ? '(?:[^/]+/)*' : `${part.replaceAll('*', '[^/]*')}/`))
    .join('')
  return new RegExp(`^${source}`, 'u').test(`${path}/`)
}

function pathsOf(words: readonly string[], depth: number): string[] {
  let paths = [...words]
  const all = [...words]
  for (let i = 1; i < depth && all.length < 4000; i += 1) {
    paths = paths.flatMap((path) => words.map((word) => `${path}/${word}`))
    all.push(...paths)
  }
  return all.slice(0, 4000)
}
