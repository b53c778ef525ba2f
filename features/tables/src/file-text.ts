// The text of a table file, with \n for every line break. It is UTF-8 unless a byte order mark or an
// option names another encoding.

import { textFileDecoder } from '@myelin/base'
import type { TableFile } from './table-file.ts'

const saveAsUtf8 = 'Save the file as CSV UTF-8, or name its encoding'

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
      fault = `this is a zero byte, so the file is damaged, is not text, or is UTF-16 without a byte order mark. ${saveAsUtf8}, as in --encoding utf-16le.`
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
  const strict = textFileDecoder(start, { encoding })
  // It gets the same bytes, to show where the strict one stopped.
  const lenient = textFileDecoder(start, { encoding, fatal: false })
  return (bytes, isLast) => {
    const text = lenient.decode(bytes, { stream: !isLast })
    try {
      strict.decode(bytes, { stream: !isLast })
      return { text }
    } catch {
      const fault = `this is not ${strict.encoding}. ${saveAsUtf8}, as in --encoding windows-1252 for Excel in Western languages.`
      return { text: text.split('\ufffd', 1)[0]!, fault }
    }
  }
}
