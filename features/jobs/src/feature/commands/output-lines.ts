// The output of a command as the parts and the result of its job. The parts depend only on the bytes,
// and not on how they arrive, so an attempt that repeats them replaces nothing.

import { createHash } from 'node:crypto'
import { kib } from '@myelin/base'
import { valueBytesMax } from '../../limits.ts'
import { type OutputInParts, textOrBytes } from './job-output.ts'

/** A longer line comes in several parts. */
export const lineBytesMax = 64 * kib
/** The head of MessagePack takes five bytes of a result. */
const resultBytesMax = valueBytesMax - 5
/** JSON writes six bytes for one of these, and a call has room for so many. */
const controlsMax = 1_000_000

type Value = string | Uint8Array

export class OutputLines {
  readonly #hash = createHash('sha256')
  readonly #kept: Uint8Array[] = []
  #bytes = 0
  #rest: Buffer = Buffer.alloc(0)

  /** Returns the lines that are complete, each with its line break. */
  push(chunk: Buffer): Value[] {
    this.#hash.update(chunk)
    this.#bytes += chunk.length
    if (this.#bytes <= resultBytesMax) this.#kept.push(chunk)
    else this.#kept.length = 0
    const lines: Value[] = []
    let rest = this.#rest.length === 0 ? chunk : Buffer.concat([this.#rest, chunk])
    for (let length = lineLength(rest); length > 0; length = lineLength(rest)) {
      lines.push(textOrBytes(rest.subarray(0, length)))
      rest = rest.subarray(length)
    }
    this.#rest = rest
    return lines
  }

  /** What follows the last line break. */
  rest(): Value[] {
    return this.#rest.length === 0 ? [] : [textOrBytes(this.#rest)]
  }

  result(): Value | OutputInParts {
    if (this.#bytes > resultBytesMax)
      return { outputBytes: this.#bytes, outputSha256: this.#hash.digest('hex') }
    const whole = Buffer.concat(this.#kept)
    let controls = 0
    for (const byte of whole) if (byte < 0x20 && byte !== 10 && byte !== 9) controls += 1
    return controls > controlsMax ? new Uint8Array(whole) : textOrBytes(whole)
  }
}

/** 0 if the line may go on. A long one is cut between two characters. */
function lineLength(bytes: Buffer): number {
  const length = bytes.subarray(0, lineBytesMax).indexOf(10) + 1
  if (length > 0 || bytes.length <= lineBytesMax) return length
  let cut = lineBytesMax
  while (cut > lineBytesMax - 3 && (bytes[cut] as number) >> 6 === 2) cut -= 1
  return cut
}
