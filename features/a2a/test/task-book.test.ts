import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type Task, TaskState } from '@a2a-js/sdk'
import { VirtualClock } from '@myelin/testkit'
import { taskEventsMax } from '../src/limits.ts'
import { textPart } from '../src/part-text.ts'
import { TaskBook } from '../src/tasks/task-book.ts'
import { TaskDatabase } from '../src/tasks/task-database.ts'
import { TaskHandle } from '../src/turn.ts'

const day = 86_400_000

function begin(book: TaskBook, id: string): TaskHandle {
  const status = { state: TaskState.TASK_STATE_WORKING, message: undefined, timestamp: book.stamp }
  const value: Task = {
    id,
    contextId: 'c',
    status,
    artifacts: [],
    history: [],
    metadata: undefined,
  }
  book.add('me', id, { $case: 'task', value })
  return new TaskHandle(book, 'me', value)
}

test('a task that has ended is kept for a month, and an open one for ever', async () => {
  using database = new TaskDatabase(undefined)
  const clock = new VirtualClock()
  const book = new TaskBook(database, clock)
  begin(book, 'ended').complete()
  begin(book, 'open')
  await clock.advance(29 * day)
  begin(book, 'later')
  assert.ok(book.get('ended'))
  await clock.advance(2 * day)
  begin(book, 'last')
  assert.equal(book.get('ended'), undefined)
  assert.deepEqual(database.events('ended', 0, 9), [])
  assert.ok(book.get('open') && book.get('later'))
})

test('a task without room for a chunk fails', { tags: ['slow'] }, () => {
  using database = new TaskDatabase(undefined)
  const task = begin(new TaskBook(database, new VirtualClock()), 'a')
  for (let count = 0; count < taskEventsMax; count += 1)
    task.artifact({ artifactId: 'one', parts: [textPart(`${count}`)] })
  task.complete()
  assert.equal(task.task?.status?.state, TaskState.TASK_STATE_FAILED)
})

test('a task can be rebuilt as it was after any event', () => {
  using database = new TaskDatabase(undefined)
  const book = new TaskBook(database, new VirtualClock())
  const hand = begin(book, 'a')
  const seen = [hand.task]
  const part = { metadata: undefined, filename: '', mediaType: '' }
  for (const value of ['x', 'y', 'z']) {
    const parts = [{ ...part, content: { $case: 'text', value } as const }]
    hand.artifact({ artifactId: 'one', parts, isMore: value !== 'x' })
    seen.push(hand.task)
  }
  hand.complete()
  seen.push(hand.task)
  assert.deepEqual(
    seen.map((_task, index) => book.taskAt('a', index + 1)),
    seen,
  )
  assert.equal(seen.at(-1)?.artifacts[0]?.parts.length, 3)
  hand.fail('too late')
  assert.deepEqual(hand.task, seen.at(-1))
})
