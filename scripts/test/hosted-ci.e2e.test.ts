import assert from 'node:assert/strict'
import { globSync } from 'node:fs'
import { test } from 'node:test'
import { runTool, skipWithoutTool } from '@myelin/testkit'

test('actionlint accepts the workflows for GitHub', {
  skip: skipWithoutTool('actionlint'),
}, async () => {
  const files = globSync('.github/workflows/*.yml')
  assert.ok(files.length > 0)
  const { code, stdout, stderr } = await runTool('actionlint', files)
  assert.equal(code, 0, stdout + stderr)
})
