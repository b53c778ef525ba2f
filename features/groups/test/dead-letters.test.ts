// The dead letters of a group are bounded, and what the bound deletes is counted.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { bytes, type Guest, groupOf, Room } from '@myelin/fixtures/groups/room'
import { groupLines } from '../src/feature/group-health.ts'
import { deadLettersMax } from '../src/limits.ts'

test('dead letters that the limit deletes are counted, also after a restart', {
  tags: ['slow'],
}, async () => {
  const room = new Room()
  const { id, guests } = await room.group(2)
  const [ann, bob] = guests as [Guest, Guest]
  for (let i = 0; i < deadLettersMax + 2; i += 1) await groupOf(ann, id).send('note', bytes('x'))
  await room.settle()
  const reader = groupOf(bob, id).inbox()
  for (let i = 0; i < deadLettersMax + 2; i += 1) await (await reader.next())?.refuse()
  await room.restart(bob)
  const line = groupLines(bob.groups, bob.agent, 0).find(({ check }) => check === 'dead-letters')
  assert.match(line?.says ?? '', /has 256 dead letters; the limit has deleted 2 more$/)
})
