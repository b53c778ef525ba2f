import assert from 'node:assert/strict'
import { test } from 'node:test'
import { exceptionFields, exceptionPrinter } from '../src/exceptions.ts'

test('a stack comes with its causes, also if they form a circle', () => {
  const error = Object.assign(new Error('again'), { stack: 'run@page.js:1' })
  error.cause = error
  const stack = Array(5).fill('again\nrun@page.js:1').join('\ncaused by ')
  assert.deepEqual(exceptionFields(error), { reason: 'again', stack })
  assert.match(exceptionFields(new Error('once')).stack, /^Error: once\n +at /)
})

test('a peer can neither flood nor control the terminal, whatever is thrown', (t) => {
  const printed: string[] = []
  t.mock.method(console, 'error', (text: string) => void printed.push(text))
  let nowMs = 0
  const logger = exceptionPrinter({ monotonicMs: () => nowMs })
  logger.child({}).log('error', 'without-stack')
  const thrown = [undefined, null, Object.create(null), Symbol('odd'), { message: 'plain' }]
  for (let i = 0; i < 60; i += 1) logger.log('error', 'failed', exceptionFields(thrown[i % 5]))
  nowMs = 1000
  logger.log('error', 'failed', exceptionFields('\x1b[2J'))
  assert.deepEqual(printed.slice(50), ['myelin: failed {"skipped":10}\n?[2J'])
})
