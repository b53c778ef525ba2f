import assert from 'node:assert/strict'
import { test } from 'node:test'
import { runStages, tableOf } from '../long/run-stages.ts'
import type { Stage } from '../long/stages.ts'

const stage = (program: string, more: Partial<Stage> = {}): Stage => ({
  summary: '',
  command: [process.execPath, '-e', program],
  ...more,
})

test('the long checks go on after a failure, and their table names what failed', async () => {
  const stages = {
    tests: stage(`console.log('failed: a.test.ts › one\\ntook 1 s'); process.exitCode = 1`),
    absent: stage('', { command: ['myelin-no-such-program'] }),
    storm: stage(`console.error('a mail was lost'); process.exitCode = 1`),
    speed: stage('process.exitCode = 1', { isAdvisory: true }),
    last: stage('process.exitCode = Number(process.env.CODE)', { environment: { CODE: '0' } }),
  }
  const outcomes = await runStages(Object.entries(stages), () => {})
  const table = tableOf(outcomes.map((outcome) => ({ ...outcome, seconds: 7 })))
  assert.deepEqual(table.replace(/\(spawn .*\)/, '(…)').split('\n'), [
    'stage      time  result',
    'tests       7 s  FAILED',
    '                   failed: a.test.ts › one',
    'absent      7 s  FAILED',
    '                   myelin-no-such-program cannot be started (…); run: .ci/long programs',
    'storm       7 s  FAILED',
    '                   a mail was lost',
    'speed       7 s  failed (advisory)',
    'last        7 s  passed',
  ])
})
