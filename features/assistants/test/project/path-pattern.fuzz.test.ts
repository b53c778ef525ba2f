// The oracle is the glob matcher of Node.js, which shares no code with ours.

import assert from 'node:assert/strict'
import { posix } from 'node:path'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { fileMatcher, patternsOverlap } from '../../src/path-pattern.ts'

const atom = fc.constantFrom('a', 'b', 'c', '*', '?', '[ab]', '[b-c]', '{a,bc}')
const name = fc
  .array(atom, { minLength: 1, maxLength: 3 })
  .map((atoms) => atoms.join('').replace(/\*+/g, '*'))
const letters = ['', 'a', 'b', 'c']
const names = [
  ...new Set(letters.flatMap((x) => letters.flatMap((y) => letters.map((z) => x + y + z)))),
].slice(1)

test('patterns that match one name overlap', {
  tags: ['slow'],
}, async () => {
  const property = fc.property(name, name, (one, other) => {
    const common = names.some((x) => posix.matchesGlob(x, one) && posix.matchesGlob(x, other))
    if (!common) return
    assert.ok(patternsOverlap(one, other.toUpperCase()) && patternsOverlap(other, one))
  })
  await fc.assert(property, { seed: 7, numRuns: 200 })
})

test('a pattern covers a file if and only if it matches the file or one of its folders', async () => {
  const parts = fc.array(fc.oneof(name, fc.constant('**')), { maxLength: 2 })
  const path = fc.array(fc.constantFrom(...names.slice(0, 12)), { minLength: 3, maxLength: 4 })
  const property = fc.property(parts, name, path, (first, last, file) => {
    const pattern = [...first, last].join('/')
    const expected = file.some((_, i) => posix.matchesGlob(file.slice(0, i + 1).join('/'), pattern))
    assert.equal(fileMatcher(pattern)(file.join('/')), expected)
  })
  await fc.assert(property, { seed: 7, numRuns: 150 })
})

test('wildcards do not make patterns overlap that have no file in common', () => {
  for (const [one, other] of [
    ['src/car?.ts', 'src/cartoon.ts'],
    ['src/{api,db}/**', 'src/web/a.ts'],
    ['app/[id]/page.tsx', 'app/[slug]/page.tsx'],
    ['v[0-4].md', 'v[5-9].md'],
  ] as const)
    assert.ok(!patternsOverlap(one, other), `${one} and ${other}`)
})

test('the name of a file in a commit has no wildcards', () => {
  assert.ok(!fileMatcher('src/a.ts')('src/*'))
  assert.ok(!fileMatcher('**/*.md')('src/a.ts'))
  assert.ok(fileMatcher('app/[id].ts[x]')('app/[id].tsx'))
  assert.ok(fileMatcher('Cafe\u0301/*')('CAF\u00c9/*'))
  assert.ok(fileMatcher('vendor/lib/a.ts')('vendor/lib'))
})

test('too many braces of another machine stand for everything in their folder', () => {
  const pattern = `src/${'{a,b}'.repeat(50)}`
  assert.ok(patternsOverlap(pattern, `src/${'ab'.repeat(25)}`) && !patternsOverlap(pattern, 'docs'))
})
