// What the linter says of all Python in the repository, and the type checker of the package.

import assert from 'node:assert/strict'
import { resolve } from 'node:path'
import { test } from 'node:test'
import { runTool, skipWithoutTool } from '@myelin/testkit'

const folder = resolve(import.meta.dirname, '..')
const root = resolve(folder, '../..')

test('ruff check finds nothing', { skip: skipWithoutTool('ruff') }, () =>
  findsNothing('ruff', ['check', '--no-cache'], root),
)

test('ruff format finds nothing', { skip: skipWithoutTool('ruff') }, () =>
  findsNothing('ruff', ['format', '--check', '--no-cache'], root),
)

test('mypy finds nothing', { skip: skipWithoutTool('mypy') }, () =>
  findsNothing('mypy', [], folder),
)

async function findsNothing(tool: string, words: readonly string[], cwd: string): Promise<void> {
  const { code, stdout, stderr } = await runTool(tool, words, { cwd })
  assert.equal(code, 0, stdout + stderr)
}
