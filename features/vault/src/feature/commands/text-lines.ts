// Reads a text line by line, as editors and shells save it: UTF-8, or UTF-16 with a byte order mark.

import { concatBytes, emptyBytes, mib } from '@myelin/base'

/** A document is one line with all its updates. */
const lineLengthMax = 256 * mib

/** Throws if it is no such text. */
export async function* textLines(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<string> {
  let decoder: InstanceType<typeof TextDecoder> | undefined
  let start: Uint8Array = emptyBytes
  let rest = ''
  for await (const chunk of chunks) {
    const bytes = decoder === undefined ? concatBytes(start, chunk) : chunk
    start = decoder === undefined && bytes.length < 2 ? bytes : emptyBytes
    if (start.length > 0 || bytes.length === 0) continue
    decoder ??= decoderFor(bytes)
    const lines = decoder.decode(bytes, { stream: true }).split('\n')
    lines[0] = rest + lines[0]
    rest = lines.pop() as string
    if (rest.length > lineLengthMax) throw new Error('it is too long')
    yield* lines
  }
  yield rest + (decoder ?? decoderFor(start)).decode(start)
}

function decoderFor([first, next]: Uint8Array): InstanceType<typeof TextDecoder> {
  const isBig = first === 0xfe && next === 0xff
  const isLittle = first === 0xff && next === 0xfe
  return new TextDecoder(isBig ? 'utf-16be' : isLittle ? 'utf-16le' : 'utf-8', { fatal: true })
}
