import assert from 'node:assert/strict'
import { test } from 'node:test'
import { progressPicture } from '../../src/feature/learn/progress-picture.ts'
import { progressTable } from '../../src/feature/learn/progress-table.ts'
import { enter, type TrainingRecord } from '../../src/feature/learn/training-record.ts'
import { trainingLines } from '../../src/feature/learn/training-view.ts'

function recordOf(results: readonly Readonly<Record<string, number>>[]): TrainingRecord {
  return {
    version: 1,
    processId: process.pid,
    state: 'training',
    startedMs: 0,
    updatedMs: Date.now(),
    listen: [],
    options: {},
    rounds: 5,
    wanted: 2,
    workers: [],
    results: results.map((metrics, round) => ({
      round,
      updates: 2,
      metrics,
      bytes: 1,
      endedMs: 0,
    })),
  }
}

test('a training is judged by its accuracy if there is one, and otherwise by its loss', () => {
  const headOf = (metrics: Readonly<Record<string, number>>) =>
    trainingLines(recordOf([metrics]), 'training')[0]
  assert.equal(
    headOf({ eval_loss: 0.5, eval_acc: 0.91 }),
    'training: round 0 of 5, eval_acc 91.0 %',
  )
  assert.equal(headOf({ size: 3, loss: 0.5 }), 'training: round 0 of 5, loss 0.5000')
  assert.equal(headOf({}), 'training: round 0 of 5')
})

test('names that others choose cannot control the terminal or add columns to a table', () => {
  const record = recordOf([{ '\u001b[2Jloss': 1 }, { '\u001b[2Jloss': 0.5 }])
  enter(record, {
    event: 'connected',
    agent: 'a',
    name: 'x\u001b[31m',
    security: '',
    transport: '',
  })
  assert.ok(!trainingLines(record, 'training').join('\n').includes('\u001b'))
  const [titles] = progressTable(recordOf([{ 'a,"b"': 1 }])).split('\r\n')
  assert.equal(titles, 'round,updates,bytes,ended,"a,""b"""')
})

test('a training whose process is gone has stopped, whatever it has written last', () => {
  const gone = { ...recordOf([]), processId: 2 ** 22 + 1 }
  assert.match(trainingLines(gone, 'my folder')[0] ?? '', /^stopped: .*--home 'my folder'$/)
})

test('a name of a metric is neither a formula nor a terminal code in an export', () => {
  const titleOf = (name: string) =>
    progressTable(recordOf([{ [name]: -1 }]))
      .split('\r\n')[0]
      ?.slice(26)
  for (const name of ['=1+1', '+1', '-1', '@A1', ' =1']) assert.equal(titleOf(name), `'${name}`)
  assert.equal(titleOf('a;=1'), "a;'=1")
  assert.equal(titleOf('\t=1\u001b[2J'), '\\u0009=1\\u001b[2J')
  assert.match(progressTable(recordOf([{ loss: -1 }])), /,-1\r\n$/)
  assert.ok(!progressPicture(recordOf([{ '\u001b[2J': 1 }])).includes('\u001b'))
})

test('a metric may have a name that every object has', () => {
  const record = recordOf([{}, { constructor: 1 }])
  assert.doesNotMatch(
    progressTable(record) + trainingLines(record, 'training').join(),
    /native|NaN/,
  )
  assert.match(progressPicture(record), /round 1: 1.000/)
})
