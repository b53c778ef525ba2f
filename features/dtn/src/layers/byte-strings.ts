// A stream of CBOR byte strings, one for each bundle: the framing of MTCP
// (draft-ietf-dtn-mtcpcl-01).

import { ByteWriter } from '@myelin/base'
import { CborReader, indefinite, majorTypes, writeHead } from '@myelin/wire/cbor'
import { bundleBytesMax } from '../limits.ts'
import { Chunks } from './chunks.ts'

/** Returns the bytes before a bundle. */
export function byteStringHead(length: number): Uint8Array {
  const writer = new ByteWriter(9)
  writeHead(writer, majorTypes.bytes, length)
  return writer.finish()
}

/** Reads byte strings from a stream. */
export class ByteStringReader {
  readonly #chunks = new Chunks()

  /**
   * Returns the byte strings that are complete, in their own memory; undefined if the stream
   * contains anything else.
   */
  push(chunk: Uint8Array): readonly Uint8Array[] | undefined {
    this.#chunks.push(chunk)
    const found: Uint8Array[] = []
    for (;;) {
      const bytes = this.#chunks.peek()
      if (bytes === undefined) return found
      const reader = new CborReader(bytes)
      if (!reader.head()) {
        if (reader.fault !== 'cbor_truncated') return undefined
        this.#chunks.needs = bytes.length + 1
        return found
      }
      const length = Number(reader.argument)
      const isBundle = reader.major === majorTypes.bytes && reader.information !== indefinite
      if (!isBundle || length > bundleBytesMax) return undefined
      if (reader.remaining < length) {
        this.#chunks.needs = reader.offset + length
        return found
      }
      found.push(reader.take().slice())
      this.#chunks.skip(reader.offset)
    }
  }
}
