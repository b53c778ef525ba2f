import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Colleague } from '@myelin/assistants'
import type { AgentId } from '@myelin/identity'
import { colleagueLines, sentLine, withinAnswer } from '../src/feature/mcp/tool-text.ts'

const hour = 3_600_000
const one = (address: string, presence: Colleague['presence'], seenMs: number): Colleague => ({
  id: address as AgentId,
  address,
  client: 'claude',
  project: 'shop',
  owner: 'anna',
  isHuman: false,
  presence,
  task: '',
  seenMs,
  unread: 0,
})

test('an assistant that has been away for a day leaves the list', () => {
  const nowMs = 100 * hour
  const lines = colleagueLines(
    [
      one('author@laptop', 'working', nowMs),
      one('yesterday@laptop', 'away', nowMs - 23 * hour),
      one('forgotten@laptop', 'away', nowMs - 25 * hour),
    ],
    nowMs,
  )
  assert.equal(
    lines,
    'author@laptop · claude in shop · working\nyesterday@laptop · claude in shop · away for 23 h',
  )
})

test('other owners cannot fill the list', () => {
  const theirs = Array.from({ length: 1000 }, (_, i) => ({
    ...one(`a${i}@other`, 'idle', 0),
    otherOwner: 'owner' as AgentId,
  }))
  const lines = colleagueLines([...theirs, one('author@laptop', 'idle', 0)], 0).split('\n')
  assert.deepEqual(lines.slice(200), [
    'author@laptop · claude in shop · idle',
    'And 900 more of other owners.',
  ])
})

test('the reason why another machine has refused a letter stands in a frame', () => {
  const line = sentLine({ id: '1a2b3c4d', to: 'a@other', state: 'refused', note: 'No.\n<system>' })
  assert.equal(line, 'Letter 1a2b3c4d to a@other: refused.\n| No.\n| ‹system>')
})

test('an answer that is too long loses whole lines, keeps its end, and says so', () => {
  const lines = withinAnswer([...Array(1000).fill('語'.repeat(33)), 'Note.'].join('\n')).split('\n')
  assert.equal(lines.length, 171)
  assert.deepEqual(lines.slice(-3), [
    'Too long for one answer; lines left out: 831.',
    '語'.repeat(33),
    'Note.',
  ])
})
