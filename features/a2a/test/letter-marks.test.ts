// Answers for tasks that a server of version 0.1 has stored, which noted only their threads.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Task } from '@a2a-js/sdk'
import { VirtualClock } from '@myelin/testkit'
import { LetterMarks } from '../src/letter-marks.ts'
import { TaskBook } from '../src/tasks/task-book.ts'
import { TaskDatabase } from '../src/tasks/task-database.ts'

test('an old task gets the answer in its thread, unless another may have shared it', () => {
  using database = new TaskDatabase(undefined)
  const book = new TaskBook(database, new VirtualClock())
  const begin = (id: string) => {
    const value = Task.fromJSON({ id, contextId: 'c', status: { state: 'TASK_STATE_WORKING' } })
    book.add('/local', id, { $case: 'task', value })
    database.mark('thread t', { task: id, value: 'context local reviewer c' })
  }
  const line = { id: 'x', from: 'reviewer@laptop', thread: 't', replyTo: 'y', subject: '' }
  const letter = { ...line, cursor: 0, sentMs: 0, isHuman: false, isQuestion: false }
  begin('a')
  assert.deepEqual(database.owners('thread'), ['/local'])
  assert.equal(new LetterMarks(book).match(letter, 'local').task?.id, 'a')
  begin('b')
  assert.equal(new LetterMarks(book).match(letter, 'local').task, undefined)
})
