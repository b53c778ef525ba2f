import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { test } from 'node:test'
import { eventually } from '@myelin/testkit'
import { stateOf, type TrainingRecord } from '../../src/feature/learn/training-record.ts'

test('a training whose process has ended is stopped, even if no parent collects it', {
  skip: process.platform !== 'linux' && 'only Linux tells that a process has ended',
}, async (t) => {
  // The shell becomes a program that never waits for its child.
  const parent = spawn('sh', ['-c', 'sleep 600 & echo $!; exec sleep 600'])
  t.after(() => parent.kill())
  const processId = Number((await once(parent.stdout, 'data'))[0])
  const state = () =>
    stateOf({ state: 'training', updatedMs: Date.now(), processId } as TrainingRecord)
  const before = state()
  process.kill(processId)
  assert.equal(before, 'training')
  await eventually(() => state() === 'stopped')
})
