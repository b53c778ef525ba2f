// The page about the rules names the files that there are, and every file that judges by rules.

import assert from 'node:assert/strict'
import { globSync, readFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { test } from 'node:test'

const folder = join(import.meta.dirname, '../src')
const page = readFileSync(join(import.meta.dirname, '../../../spec/certificate-rules.md'), 'utf8')
const rows = page
  .split('\n')
  .filter((line) => line.startsWith('| ') && line.split(' | ').length > 3)
const files = new Set(globSync('{x509,der}/**/*.ts', { cwd: folder }).map((path) => basename(path)))

test('each file in the table of certificate rules exists', () => {
  const named = [...page.matchAll(/`([\w-]+\.ts)`/g)].map(([, name = '']) => name)
  assert.ok(named.length > 50)
  assert.deepEqual(
    named.filter((name) => !files.has(name)),
    [],
  )
})

test('each file that judges by rules stands in the table', () => {
  const judges = [...files].filter((name) =>
    /-(rules|check|constraints|validation|graph|builder|lists|policy)\.ts$/.test(name),
  )
  assert.ok(judges.length > 9)
  const missing = judges.filter((name) => !page.includes(`\`${name}\``))
  // What agents may do is no rule of these documents.
  assert.deepEqual(missing, ['certificate-policy.ts'])
})

test('each rule says whether it is applied, and where or why not', () => {
  assert.ok(rows.length > 70)
  for (const row of rows) {
    const [section = '', rule = '', applied = '', reason = ''] = row.slice(2, -2).split(' | ')
    for (const cell of [section, rule, applied, reason]) assert.ok(cell.trim().length > 0, row)
    const isNamed = /`[\w-]+\.ts`/.test(reason)
    assert.ok(isNamed || applied === 'no' || section === 'section', row)
  }
})
