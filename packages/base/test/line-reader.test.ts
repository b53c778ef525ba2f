import assert from 'node:assert/strict'
import { Readable } from 'node:stream'
import { test } from 'node:test'
import { LineReader, readLines } from '@myelin/base'

const bytes = (text: string) => new TextEncoder().encode(text)

function read(reader: LineReader, chunks: readonly Uint8Array[]): string[] {
  const lines: string[] = []
  for (const chunk of chunks) reader.push(chunk, (line) => lines.push(Buffer.from(line).toString()))
  return lines
}

test('a chunk may end inside a character or a CRLF', () => {
  const chunks = Array.from(bytes('€\r\n\n'), (byte) => Uint8Array.of(byte))
  assert.deepEqual(read(new LineReader(4), chunks), ['€\r', ''])
  assert.deepEqual(read(new LineReader(4, { keepsNewline: true }), chunks), ['€\r\n', '\n'])
})

test('an unfinished line is kept, not told', () => {
  const reader = new LineReader(10)
  assert.deepEqual(read(reader, [bytes('one\ntw')]), ['one'])
  assert.equal(reader.pendingBytes, 2)
  assert.deepEqual(read(reader, [bytes('o\n')]), ['two'])
})

test('a line at the bound passes and one byte more is noticed before its end comes', () => {
  const none = () => assert.fail('no line is told')
  assert.deepEqual(read(new LineReader(3), [bytes('abc\n')]), ['abc'])
  assert.equal(new LineReader(3).push(bytes('abcd'), none), false)
  assert.equal(new LineReader(3).push(bytes('abcd\n'), none), false)
  const drop = new LineReader(3)
  assert.equal(drop.push(bytes('ab'), none), true)
  assert.equal(drop.push(bytes('cd'), none), false)
})

test('the incomplete line is a copy, which later chunks do not change', () => {
  const reader = new LineReader(10)
  const chunk = bytes('ab')
  read(reader, [chunk])
  chunk.fill(0)
  const pending = reader.takePending()
  assert.deepEqual(read(reader, [bytes('c'), bytes('d\n')]), ['cd'])
  assert.deepEqual(pending, bytes('ab'))
})

test('the buffer of a long line doubles, so that copying is linear, but only up to the limit', () => {
  const capacityAfter = (length: number, bytesMax: number): number => {
    const reader = new LineReader(bytesMax)
    read(reader, Array(length).fill(bytes('a')))
    return reader.takePending().buffer.byteLength
  }
  assert.equal(capacityAfter(8193, 100_000), 16_384)
  assert.equal(capacityAfter(8193, 9000), 9000)
})

test('readLines yields the lines before one that is too long, and drops an incomplete one', async () => {
  const lines: string[] = []
  const readAll = async (...texts: readonly string[]): Promise<void> => {
    for await (const line of readLines(Readable.from(texts.map(bytes)), 3))
      lines.push(Buffer.from(line).toString())
  }
  await readAll('on', 'e\ntwo\nth')
  await assert.rejects(
    readAll('six\nseven\nten\n'),
    new SyntaxError('a line can have at most 3 bytes'),
  )
  assert.deepEqual(lines, ['one', 'two', 'six'])
})
