// Reads a text line by line, as editors and shells save it: UTF-8, or UTF-16 with a byte order mark.

import { concatBytes, emptyBytes, mib, textFileDecoder } from '@myelin/base'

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
    decoder ??= textFileDecoder(bytes)
    const lines = decoder.decode(bytes, { stream: true }).split('\n')
    lines[0] = rest + lines[0]
    rest = lines.pop() as string
    if (rest.length > lineLengthMax) throw new Error('it is too long')
    yield* lines
  }
  yield rest + (decoder ?? textFileDecoder(start)).decode(start)
}
