import assert from 'node:assert/strict'
import { globSync, readFileSync } from 'node:fs'
import { test } from 'node:test'
import { skipWithout } from '@myelin/testkit'
import { skipLines } from './skips.ts'

test('one line counts the tests that lack their suites', () => {
  const reasons = ['b', 'a', 'b', 'd', 'c'].map((name) => String(skipWithout(`absent/${name}`)))
  assert.deepEqual(
    [...skipLines([...reasons, 'no teapot'])],
    [
      'skipped 1: no teapot',
      'skipped 5: third-party test suites are missing (absent/a, absent/b, absent/c, …); see design/evidence/test-suites.md',
    ],
  )
  assert.deepEqual([...skipLines([])], [])
})

test('the page of test suites has a row for each folder that a test names', () => {
  const exclude = (path: string) => /(?:node_modules|dist|target)$/.test(path)
  const tests = globSync(
    '{apps,examples,features,integrations,runtime,lab,packages}/**/*.test.ts',
    {
      exclude,
    },
  )
  const named = tests
    .map((path) => readFileSync(path, 'utf8'))
    .filter((text) => text.includes('sharedPath('))
    .flatMap((text) => text.match(/(?<=['`])(?:vectors|data)\/[\w-]+/g) ?? [])
  assert.ok(named.includes('vectors/wycheproof'))
  const page = readFileSync('design/evidence/test-suites.md', 'utf8')
  assert.deepEqual(
    named.filter((folder) => !page.includes(`| \`${folder}\` |`)),
    [],
  )
})
