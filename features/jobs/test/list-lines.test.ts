// The table of `myelin job list` in a terminal of 80 columns.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Output } from '@myelin/command'
import type { JobStatus } from '../src/backend.ts'
import { listLines } from '../src/feature/commands/list.ts'

const id = '019b5e3c8f00a1b2c3d4e5f60718293a'
const stream = { isTTY: true, columns: 80, write: () => true }
const output = new Output({ stdout: stream, stderr: stream, isJson: false })
const common = { id, queue: 'refund', state: 'delayed', attempt: 1, attempts: 5, createdMs: 0 }

function linesOf(...jobs: readonly object[]): readonly string[] {
  const lines = listLines(
    jobs.map((job) => ({ ...common, ...job }) as JobStatus),
    output,
  )
  for (const line of lines) assert.ok(line.length <= 80, line)
  return lines.map((line) => line.replace(/ {2,}/g, '|'))
}

test('the id and the key stay whole beside long labels and an error', () => {
  const labels = { customer: 'c'.repeat(60) }
  const dead = { state: 'dead', error: 'the bank answers 503 to each request' }
  assert.deepEqual(linesOf({ idempotencyKey: 'order-4711', labels, ...dead }), [
    'JOB|QUEUE|STATE|KEY|ERROR',
    `${id}|refund|dead|order-4711|the bank answers 5…`,
  ])
})

test('labels stay if no job has a key, and plain jobs have neither column', () => {
  assert.match(`${linesOf({ labels: { shop: 'north' } })}`, /LABELS.*\|shop=north$/)
  assert.doesNotMatch(`${linesOf({})}`, /KEY|LABELS/)
})

test('a key cannot move the cursor or reverse the line', () => {
  const [, line = ''] = linesOf({ idempotencyKey: 'a\u001b[2J\u202eb' })
  assert.match(line, /\|a.+b$/)
  assert.ok(!line.includes('\u001b') && !line.includes('\u202e'), line)
})
