// A rebase or a squash can drop the commit that a table names. This needs the whole history, so the gate does not run it.
// inputs: HEAD

import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { measuredCommits } from '../../scripts/docs/bench-origins.ts'

const root = join(import.meta.dirname, '../..')
const git = (...words: string[]) => spawnSync('git', words, { cwd: root, encoding: 'utf8' })
const hasHistory = git('rev-parse', '--is-shallow-repository').stdout?.trim() === 'false'
const skip = !hasHistory && 'this clone lacks the history'

test('every table of figures names a commit of this history', { skip }, () => {
  const pages = git('ls-files', '*.md').stdout.trim().split('\n')
  const named = pages.flatMap((page) =>
    measuredCommits(readFileSync(join(root, page), 'utf8')).map((commit) => ({ page, commit })),
  )
  assert.ok(named.length > 0)
  const missing = named.filter(
    ({ commit }) => git('merge-base', '--is-ancestor', commit, 'HEAD').status !== 0,
  )
  assert.deepEqual(missing, [])
})
