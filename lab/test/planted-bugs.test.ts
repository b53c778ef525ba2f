import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { resolve } from 'node:path'
import { test } from 'node:test'
import { hasSlowTests, isInGate, isQuick } from '../../scripts/test/tiers.ts'
import { plantedGateBugs } from '../planted-bugs/gate-bugs.ts'
import { plantedBugs } from '../planted-bugs/list.ts'

const root = resolve(import.meta.dirname, '../..')

test('every bug of the list can still be planted: its place is in the source once', () => {
  const counts = plantedBugs.flatMap(({ name, edits }) =>
    edits.map(({ file, find }) => {
      const count = readFileSync(resolve(root, file), 'utf8').split(find).length - 1
      return [name, file, count] as const
    }),
  )
  assert.deepEqual(
    counts.filter(([, , count]) => count !== 1),
    [],
  )
})

test('the gate runs the whole file of each test that finds one of its bugs', () => {
  for (const { name, by } of plantedGateBugs)
    assert.ok(isInGate(by.test) || (isQuick(by.test) && !hasSlowTests(by.test)), name)
})
