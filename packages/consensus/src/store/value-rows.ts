// The values in a snapshot: an array of MessagePack with a row `[key, { value, revision }]` for each.
// The general codec makes a dozen objects for a row and cannot pause, so a million rows would stop a
// member for seconds. This one knows only the usual row, and gives the same bytes. Pure.

import { ByteReader, type ByteWriter, isBytes, utf8Decode, utf8Encode } from '@myelin/base'
import { encodeMsgpack } from '@myelin/wire'
import { bytesPerStep, keysPerStep } from '../limits.ts'
import { text } from './store-fields.ts'

interface Row {
  readonly value: Uint8Array
  readonly revision: number
}

/** The first bytes of a type for numbers or lengths of 8, 16 and 32 bits, and of its short form. */
interface Heads {
  readonly short: readonly [first: number, count: number]
  readonly wide: readonly [u8: number | undefined, u16: number, u32: number]
}

const arrays: Heads = { short: [0x90, 16], wide: [undefined, 0xdc, 0xdd] }
const texts: Heads = { short: [0xa0, 32], wide: [0xd9, 0xda, 0xdb] }
const binaries: Heads = { short: [0, 0], wide: [0xc4, 0xc5, 0xc6] }
const integers: Heads = { short: [0, 128], wide: [0xcc, 0xcd, 0xce] }
const u64Head = 0xcf
const pairHead = 0x92
const beforeValue = Uint8Array.of(0x82, ...encodeMsgpack('value'))
const beforeRevision = encodeMsgpack('revision')

/** Pauses after each step. What is stored meanwhile is not written. */
export function* writeRows(writer: ByteWriter, values: ReadonlyMap<string, Row>): Generator<void> {
  const [keys, rows] = [[...values.keys()], [...values.values()]]
  writeHead(writer, arrays, keys.length)
  for (let at = 0; at < keys.length; ) {
    if (at > 0) yield
    const [end, endBytes] = [Math.min(keys.length, at + keysPerStep), writer.length + bytesPerStep]
    for (; at < end && writer.length < endBytes; at += 1)
      writeRow(writer, keys[at] as string, rows[at] as Row)
  }
}

/**
 * Returns what follows the array, or undefined if a row is not the usual one. Without `take`, it only
 * checks the rows. Values are views of the bytes.
 */
export function readRows(
  bytes: Uint8Array,
  take?: (key: string, row: Row) => void,
): Uint8Array | undefined {
  // Views of a Buffer would be Buffers.
  const reader = new ByteReader(new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.length))
  const count = readHead(reader, arrays)
  for (let i = 0; i < count && reader.isValid; i += 1) {
    expect(reader, reader.u8() === pairHead)
    const key = utf8Decode(reader.take(readHead(reader, texts)))
    for (const byte of beforeValue) expect(reader, reader.u8() === byte)
    const value = reader.take(readHead(reader, binaries))
    for (const byte of beforeRevision) expect(reader, reader.u8() === byte)
    const revision = readHead(reader, integers)
    if (!text.accepts(key) || !reader.isValid) return undefined
    take?.(key, { value, revision })
  }
  return reader.isValid ? reader.rest() : undefined
}

function writeRow(writer: ByteWriter, key: string, row: Row): void {
  const { value, revision } = row
  // The first version has stored values of any type.
  if (!isBytes(value) || !Number.isSafeInteger(revision) || revision < 0) {
    writer.put(encodeMsgpack([key, row]))
    return
  }
  writer.u8(pairHead)
  if (/^[ -~]*$/.test(key)) {
    writeHead(writer, texts, key.length)
    for (let i = 0; i < key.length; i += 1) writer.u8(key.charCodeAt(i))
  } else {
    const encoded = utf8Encode(key)
    writeHead(writer, texts, encoded.length).put(encoded)
  }
  writeHead(writer.put(beforeValue), binaries, value.length).put(value)
  writeHead(writer.put(beforeRevision), integers, revision)
}

function writeHead(writer: ByteWriter, { short, wide }: Heads, number: number): ByteWriter {
  if (number < short[1]) return writer.u8(short[0] + number)
  if (number < 2 ** 8 && wide[0] !== undefined) return writer.u8(wide[0]).u8(number)
  if (number < 2 ** 16) return writer.u8(wide[1]).u16(number)
  return number < 2 ** 32 ? writer.u8(wide[2]).u32(number) : writer.u8(u64Head).u53(number)
}

function readHead(reader: ByteReader, heads: Heads): number {
  const { short, wide } = heads
  const head = reader.u8()
  if (head >= short[0] && head < short[0] + short[1]) return head - short[0]
  if (head === wide[0]) return reader.u8()
  if (head === wide[1]) return reader.u16()
  if (head === wide[2]) return reader.u32()
  expect(reader, head === u64Head && heads === integers)
  return reader.u53()
}

/** Marks the reader as failed unless something holds. */
function expect(reader: ByteReader, holds: boolean): void {
  if (!holds) reader.take(reader.remaining + 1)
}
