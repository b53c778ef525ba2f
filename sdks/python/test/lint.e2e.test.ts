// What the linter says of all Python in the repository, and the type checker of the package.
// inputs: ruff.toml **/*.py

import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
import { test } from 'node:test'
import { runTool } from '@myelin/testkit'
import { lintersPython } from '../../../scripts/programs/linters.ts'

const folder = resolve(import.meta.dirname, '..')
const root = resolve(folder, '../..')
const skip = !existsSync(lintersPython) && 'ruff and mypy need Python 3.14 with venv, and PyPI'

test('ruff check finds nothing', { skip }, () => findsNothing(root, 'ruff', 'check', '--no-cache'))

test('ruff format finds nothing', { skip }, () =>
  findsNothing(root, 'ruff', 'format', '--check', '--no-cache'),
)

test('mypy finds nothing', { skip }, () => findsNothing(folder, 'mypy'))

async function findsNothing(cwd: string, ...words: string[]): Promise<void> {
  const { code, stdout, stderr } = await runTool(lintersPython, ['-I', '-m', ...words], { cwd })
  assert.equal(code, 0, stdout + stderr)
}
