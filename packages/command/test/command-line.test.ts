// How the words of a command line reach a command, and what is stored for a typed value.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { defineCommand } from '../src/command.ts'
import { parseCommandLine } from '../src/command-line.ts'
import { StopRequest, tellingStop } from '../src/stop-request.ts'
import { timeLeft } from '../src/terminal/time-left.ts'
import { typedValue } from '../src/typed-value.ts'

const command = defineCommand({
  name: 'copy',
  summary: 'Copies.',
  examples: [],
  options: {
    force: { kind: 'flag', short: 'f', describes: 'Overwrites.' },
    mode: { kind: 'text', value: 'MODE', describes: 'The mode.' },
    tag: { kind: 'text', repeats: true, describes: 'A tag.' },
  },
  operands: {
    from: { describes: 'The source.' },
    to: { optional: true, describes: 'The target.' },
  },
  run: async () => {},
})

test('options and operands are sorted by what the command declares', () => {
  const words = ['a', '-f', '--tag', 'x', '--tag=-y', '--mode', '-', '--', '-1']
  const { options, operands } = parseCommandLine(command, words)
  assert.deepEqual([options.force, options.tag, options.mode], [true, ['x', '-y'], '-'])
  assert.deepEqual(operands, { from: 'a', to: '-1' })
  const plain = parseCommandLine(command, ['a']).options
  assert.deepEqual([plain.force, plain.tag, plain.mode], [false, [], undefined])
  assert.equal(parseCommandLine(command, ['--help']).options.help, true)
})

const mistakes: Readonly<Record<string, RegExp>> = {
  '': /FROM is missing; usage: myelin copy FROM \[TO\] \[options\]/,
  'a b c': /unexpected argument "c"/,
  'a --forse': /unknown option "--forse"/,
  'a --force=1': /--force takes no value/,
  'a --mode': /write --mode MODE/,
  'a --mode --force': /write --mode=--force if that is the value/,
  'a --mode 1 --mode 2': /--mode is given twice/,
  'a -15': /"-15" looks like an option/,
}
for (const [line, message] of Object.entries(mistakes))
  test(`"copy ${line}" is refused with what to type`, () => {
    const words = line.split(' ').filter(Boolean)
    assert.throws(() => parseCommandLine(command, words), { code: 'CLI_USAGE', message })
  })

test('a typed value is JSON where nothing of it is lost, and otherwise text or bytes', () => {
  const typed = (text: string, form?: 'text' | 'json') => typedValue(Buffer.from(text), form)
  const texts = ['1.10', '9007199254740993', '[x] done', '{name}', 'yes']
  assert.deepEqual(
    texts.map((text) => typed(text)),
    texts,
  )
  assert.deepEqual([typed('1.5'), typed('null'), typed('\ufeff{"a":1}')], [1.5, null, { a: 1 }])
  assert.deepEqual([typed('1', 'text'), typed('"1"', 'json')], ['1', '1'])
  const bytes = Uint8Array.of(0xff)
  assert.deepEqual([typedValue(bytes, undefined), typedValue(bytes, 'bytes')], [bytes, bytes])
  assert.throws(() => typedValue(bytes, 'text'), /not UTF-8/)
  for (const text of ['{a: 1}', '[1, 2']) assert.throws(() => typed(text), /not valid JSON/)
})

test('a stop says what it leaves behind, and other errors stay as they are', async () => {
  const told = (error: Error) => tellingStop(Promise.reject(error), 'the job goes on')
  const message = 'stopped by SIGINT: the job goes on'
  await assert.rejects(told(new StopRequest('SIGINT')), { message })
  await assert.rejects(told(new Error('no')), { message: 'no' })
})

test('the time left is rounded down to its largest unit', () => {
  const texts = ['ended', 'in less than a minute', 'in 59 min', 'in 1 h', 'in 2 d']
  assert.deepEqual([0, 59_999, 3_599_999, 3_600_000, 200_000_000].map(timeLeft), texts)
})
