// Which assistant a commit belongs to.

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { folderOf } from '@myelin/fixtures/assistants/assistants-scene'
import type { Assistant } from '../src/assistant.ts'
import { assistantAbove, noteSession } from '../src/feature/control/assistant-sessions.ts'

test('of the sessions of one client process, the one in the worktree commits', {
  tags: ['slow'],
}, (t) => {
  const [agent, root] = [{}, folderOf(t)]
  for (const id of ['first', 'second']) {
    const folder = join(root, id, 'web')
    mkdirSync(folder, { recursive: true })
    execFileSync('git', ['init', '--quiet', join(root, id)])
    const joined = { name: id, client: 'cursor', folder, process: 7 }
    noteSession(agent, { id } as Assistant, joined, t.signal)
  }
  assert.equal(assistantAbove(agent, [9, 7], join(root, 'second')), 'second')
  assert.equal(assistantAbove(agent, [9, 7], join(root, 'first')), 'first')
  assert.equal(assistantAbove(agent, [9], join(root, 'first')), undefined)
  assert.equal(assistantAbove(agent, [], join(root, 'second')), 'second', 'without ancestors')
  assert.equal(assistantAbove(agent, [], root), undefined)
})
