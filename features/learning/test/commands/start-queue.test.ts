import assert from 'node:assert/strict'
import { test } from 'node:test'
import { StartQueue } from '../../src/feature/swarm/start-queue.ts'

test('only so many start at once, and each that has started makes room for the next', () => {
  const queue = new StartQueue(2)
  const started: number[] = []
  for (const one of [1, 2, 3, 4, 5]) queue.add(() => void started.push(one))
  assert.deepEqual(started, [1, 2])
  queue.settled()
  assert.deepEqual(started, [1, 2, 3])
  queue.settled()
  queue.settled()
  assert.deepEqual(started, [1, 2, 3, 4, 5])
})

test('nothing starts after the queue was cleared', () => {
  const queue = new StartQueue(1)
  const started: number[] = []
  for (const one of [1, 2]) queue.add(() => void started.push(one))
  queue.clear()
  queue.settled()
  assert.deepEqual(started, [1])
})
