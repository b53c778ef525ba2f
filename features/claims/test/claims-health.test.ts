// What the health of a register says of members that have not answered.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { AgentId } from '@myelin/identity'
import { claimsHealth } from '../src/feature/claims-health.ts'

const members = ['ann', 'bob', 'cem', 'dia'] as AgentId[]

function quorum(unheard: readonly string[], unreachable: readonly string[]) {
  const status = { members, open: 0, liars: [], unreachable: unreachable as AgentId[] }
  const [line] = claimsHealth({ status, failure: undefined, unheard: unheard as AgentId[] })
  return `${line?.state}: ${line?.says}`
}

test('members that have not answered since the start are not called reachable', () => {
  assert.equal(quorum(['bob', 'cem'], []), 'ok: the members are finding each other')
  assert.equal(quorum(['bob'], ['bob']), 'ok: 3 of 4 members can be reached')
  assert.match(quorum(['bob', 'cem'], ['bob', 'cem']), /^fault: nothing is decided/)
})
