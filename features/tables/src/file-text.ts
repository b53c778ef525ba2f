// The text of a table file, with \n for every line break. Without a byte order mark or an option, the
// first piece that is not ASCII decides between UTF-8 and Windows-1252, which agree on all before it.

import { isAscii, isUtf8 } from 'node:buffer'
import { rowCharsMax } from './limits.ts'
import type { TableFile } from './table-file.ts'

const saveAsUtf8 = 'Save the file as CSV UTF-8'
const nameEncoding = `${saveAsUtf8}, or name its encoding, as in --encoding windows-1251.`

/** Read as Latin-1: bytes that Windows-1252 lacks, or a word in another alphabet. */
const notWestern = /[\x81\x8d\x8f\x90\x9d]|[\xc0-\xff]{4}|[\x80-\xff]{6}/

export interface TextPiece {
  readonly text: string
  readonly progress: number
  readonly isLast: boolean
  /** Why the text cannot be read on from here. */
  readonly fault?: string | undefined
}

type Decoded = Pick<TextPiece, 'text' | 'fault'>
type Decode = (bytes: Buffer, isLast: boolean) => Decoded

export async function* readText(file: TableFile, encoding?: string): AsyncGenerator<TextPiece> {
  let decode: Decode | undefined
  let endsInReturn = false
  const pieceOf = (bytes: Buffer, progress: number, isLast: boolean): TextPiece => {
    decode ??= decoderFor(bytes, encoding)
    let { text, fault } = decode(bytes, isLast)
    const zero = text.indexOf('\0')
    if (zero >= 0) {
      text = text.slice(0, zero)
      fault = `this is a zero byte, so the file is damaged or is not text. ${saveAsUtf8}.`
    }
    const continuesBreak = endsInReturn && text.startsWith('\n')
    if (text !== '') endsInReturn = text.endsWith('\r')
    if (continuesBreak) text = text.slice(1)
    if (text.includes('\r')) text = text.replace(/\r\n?/g, '\n')
    return { text, progress, isLast, fault }
  }
  for await (const { bytes, progress } of file.pieces()) yield pieceOf(bytes, progress, false)
  yield pieceOf(Buffer.alloc(0), 1, true)
}

function decoderFor(start: Buffer, encoding: string | undefined): Decode {
  const mark = start.toString('hex', 0, 3)
  if (mark === 'efbbbf') return namedDecoder('utf-8')
  if (mark.startsWith('fffe')) return namedDecoder('utf-16le')
  if (mark.startsWith('feff')) return namedDecoder('utf-16be')
  if (encoding !== undefined) return namedDecoder(encoding)
  // In UTF-16, every other byte of ASCII is zero.
  const head = start.subarray(0, 1024)
  const zerosAt = (parity: number): number =>
    head.filter((byte, at) => byte === 0 && at % 2 === parity).length
  if (zerosAt(1) > head.length / 8) return namedDecoder('utf-16le')
  if (zerosAt(0) > head.length / 8) return namedDecoder('utf-16be')
  return guessingDecoder()
}

function namedDecoder(encoding: string): Decode {
  const strict = new TextDecoder(encoding, { fatal: true })
  // It gets the same bytes, to show where the strict one stopped.
  const lenient = new TextDecoder(encoding)
  return (bytes, isLast) => {
    const text = lenient.decode(bytes, { stream: !isLast })
    try {
      strict.decode(bytes, { stream: !isLast })
      return { text }
    } catch {
      const fault = `this is not ${strict.encoding}. ${nameEncoding}`
      return { text: text.split('\ufffd', 1)[0]!, fault }
    }
  }
}

function guessingDecoder(): Decode {
  const western = new TextDecoder('windows-1252')
  let isUnicode: boolean | undefined
  let held: Buffer = Buffer.alloc(0)
  return (next, isLast) => {
    const all = held.length === 0 ? next : Buffer.concat([held, next])
    // A piece ends after an ASCII byte, so that no character is cut.
    const isWhole = isLast || all.length > rowCharsMax
    const end = isWhole ? all.length : all.findLastIndex((byte) => byte < 0x80) + 1
    const bytes = all.subarray(0, end)
    held = all.subarray(end)
    if (isAscii(bytes)) return { text: bytes.toString('latin1') }
    const isValid = isUtf8(bytes)
    isUnicode ??= isValid
    if (isUnicode && isValid) return { text: bytes.toString() }
    const mixed = `the file mixes UTF-8 with another encoding. ${nameEncoding}`
    if (isUnicode) return { text: bytes.toString().split('\ufffd', 1)[0]!, fault: mixed }
    const raw = bytes.toString('latin1')
    // These pairs are accented letters in UTF-8, and nonsense in Windows-1252.
    const unicodeAt = raw.search(/\xc3[\x80-\xbf]/)
    const at = unicodeAt >= 0 ? unicodeAt : raw.search(notWestern)
    if (at < 0) return { text: western.decode(bytes) }
    const fault = unicodeAt >= 0 ? mixed : `this is neither UTF-8 nor Windows-1252. ${nameEncoding}`
    return { text: western.decode(bytes.subarray(0, at)), fault }
  }
}
