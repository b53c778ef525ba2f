import assert from 'node:assert/strict'
import { globSync, readFileSync } from 'node:fs'
import { test } from 'node:test'
import { runTool, skipWithoutTool } from '@myelin/testkit'
import { parse } from 'yaml'
import { stages } from '../long/stages.ts'

test('actionlint accepts the workflows for GitHub', {
  skip: skipWithoutTool('actionlint'),
}, async () => {
  const files = globSync('.github/workflows/*.yml')
  assert.ok(files.length > 0)
  const { code, stdout, stderr } = await runTool('actionlint', files)
  assert.equal(code, 0, stdout + stderr)
})

test('the nightly jobs together run each stage of the long checks once', () => {
  const { jobs } = parse(readFileSync('.github/workflows/nightly.yml', 'utf8'))
  const named = jobs.long.strategy.matrix.stages.join(' ').split(' ')
  assert.deepEqual(['programs', ...named].sort(), Object.keys(stages).sort())
})
