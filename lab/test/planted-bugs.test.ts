import assert from 'node:assert/strict'
import { readdirSync } from 'node:fs'
import { test } from 'node:test'
import { hasSlowTests, isInGate, isQuick } from '../../scripts/test/tiers.ts'
import { plantedGateBugs } from '../planted-bugs/gate-bugs.ts'
import { plantedBugs } from '../planted-bugs/list.ts'
import { patchFolder } from '../planted-bugs/patches.ts'

test('each bug of the list has a patch, and each patch a bug', () => {
  const names = plantedBugs.map(({ name }) => `${name}.patch`)
  assert.deepEqual(readdirSync(patchFolder).sort(), names.sort())
})

test('the gate runs the whole file of each test that finds one of its bugs', () => {
  for (const { name, by } of plantedGateBugs)
    assert.ok(isInGate(by.test) || (isQuick(by.test) && !hasSlowTests(by.test)), name)
})
