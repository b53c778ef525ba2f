// The two checkouts that a trial compares.

import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { join, resolve } from 'node:path'

/** The earlier one, which the command line names, and this one. */
export function checkouts(): readonly string[] {
  const earlier = process.argv[2]
  assert.ok(
    earlier && existsSync(join(earlier, 'node_modules')),
    'name a checkout of an earlier commit, in which "npm ci" has run',
  )
  return [resolve(earlier), resolve(import.meta.dirname, '../../..')]
}

/** The arguments with which Node.js runs the command of a checkout. */
export function commandOf(root: string, words: string): string[] {
  return ['--conditions=@myelin/source', join(root, 'apps/cli/src/main.ts'), ...words.split(' ')]
}
