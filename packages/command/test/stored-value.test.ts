import assert from 'node:assert/strict'
import { test } from 'node:test'
import { printKeys, printStored } from '../src/stored-value.ts'
import { Output } from '../src/terminal/output.ts'

function printed(isTTY: boolean, print: (output: Output) => void): Buffer {
  const parts: Buffer[] = []
  const stdout = { isTTY, write: (part: string | Uint8Array) => parts.push(Buffer.from(part)) }
  print(new Output({ stdout, stderr: stdout, isJson: false }))
  return Buffer.concat(parts)
}

const shown = (value: string | Uint8Array, { isTerminal = false, isRaw = false } = {}) =>
  printed(isTerminal, (output) => printStored(output, { document: {}, value, isRaw }))

test('a pipe gets a whole text with a line break, and with --raw the exact bytes', () => {
  const text = `\ufeffa\n\u001b[31m${'x'.repeat(200_000)}`
  for (const value of [text, Buffer.from(text)]) assert.equal(`${shown(value)}`, `${text}\n`)
  assert.equal(`${shown(Uint8Array.of(0xff, 0))}`, 'base64:/wA=\n')
  assert.deepEqual([...shown(Uint8Array.of(0xff, 0), { isRaw: true })], [0xff, 0])
})

test('a terminal gets lines without control characters, and is told what is left out', () => {
  for (const isRaw of [false, true])
    assert.equal(`${shown('a\n\u001b[31m', { isTerminal: true, isRaw })}`, 'a\n\\u001b[31m\n')
  assert.match(`${shown('x'.repeat(200_000), { isTerminal: true })}`, /^x{100000}… \(a pipe/)
})

test('a pipe gets one whole line for each key', () => {
  const list = (keys: string[]) => `${printed(false, (output) => printKeys(output, { keys }))}`
  assert.equal(list(['k'.repeat(300), 'a\nb']), `${'k'.repeat(300)}\na\\u000ab\n`)
  assert.equal(list([]), '')
})
