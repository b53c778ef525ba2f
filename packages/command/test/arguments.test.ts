import assert from 'node:assert/strict'
import { test } from 'node:test'
import { copiedText, durationOption, numberOperand, numberOption } from '../src/arguments.ts'

test('a number within its bounds is taken, anything else is named with what would be right', () => {
  const bounds = { min: 1, max: 100 }
  assert.equal(numberOption('count', '100', bounds), 100)
  assert.equal(numberOption('count', undefined, bounds), undefined)
  for (const text of ['0', '101', '1.5', '-1', '0x10', '1e1', '', ' 1', '1'.repeat(50)]) {
    assert.throws(() => numberOption('count', text, bounds), {
      code: 'CLI_USAGE',
      message: /^--count ".*" is not a whole number from 1 to 100$/,
    })
  }
})

test('a time in ms may have a unit', () => {
  const bounds = { min: 1, max: 10_000 }
  assert.equal(numberOption('timeout-ms', '5s', bounds), 5000)
  assert.throws(() => numberOption('timeout-ms', '1m', bounds), { code: 'CLI_USAGE' })
  assert.throws(() => numberOption('count', '5s', bounds), { code: 'CLI_USAGE' })
})

test('a time is a number and a unit', () => {
  const week = 7 * 86_400_000
  const times = {
    '90s': 90_000,
    '30m': 1_800_000,
    '12h': 43_200_000,
    '7d': week,
    '1w': week,
    '1h 30m': 5_400_000,
  }
  for (const [text, ms] of Object.entries(times)) assert.equal(durationOption('t', text, week), ms)
  for (const text of ['8d', '0m', '2w', '5', '5M', 'm', '-1h', '9999999d']) {
    assert.throws(() => durationOption('t', text, week), {
      code: 'CLI_USAGE',
      message: /^--t ".*" is not a time such as 30m, 12h or 7d \(at most 7d\)$/,
    })
  }
})

test('an amount is never rounded', { tags: ['slow'] }, () => {
  const bounds = { min: 1, max: Number.MAX_SAFE_INTEGER }
  assert.equal(numberOperand('AMOUNT', '9007199254740991', bounds), bounds.max)
  for (const text of ['9007199254740993', '0', '1.0', '1e3', '5s', ''])
    assert.throws(() => numberOperand('AMOUNT', text, bounds), { code: 'CLI_USAGE' })
})

test('"-" is the standard input up to a limit, also in UTF-16', { tags: ['slow'] }, async (t) => {
  const bytes = Buffer.from('\ufeffkey', 'utf16le')
  t.mock.getter(process, 'stdin', () => [bytes.subarray(0, 3), bytes.subarray(3)])
  assert.equal(await copiedText('-', 8), 'key')
  assert.equal(await copiedText('--', 8), '--')
  await assert.rejects(copiedText('-', 7), { code: 'CLI_INPUT', message: /more than 7 bytes/ })
})
