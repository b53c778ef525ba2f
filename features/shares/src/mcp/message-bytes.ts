// Gathers the bytes of one message. Beyond the limit it keeps only whose message that was, so that
// one call fails and the connection goes on.

import { append, type ChunkReader } from '../chunk-reader.ts'
import { messageBytesMax } from '../limits.ts'
import { Envelope } from './envelope.ts'
import { errorCodes, type Faulty, invalid } from './messages.ts'

export const sizeRule: string = `a message can have at most ${messageBytesMax} bytes`

export class MessageBytes {
  readonly #parts: Buffer[] = []
  #bytes = 0
  #envelope: Envelope | undefined

  get isEmpty(): boolean {
    return this.#bytes === 0
  }

  get isTooLong(): boolean {
    return this.#envelope !== undefined
  }

  push(chunk: Buffer): void {
    if (chunk.length === 0) return
    this.#bytes += chunk.length
    append(this.#parts, chunk)
    if (this.#bytes - (endsLine(chunk) ? 1 : 0) > messageBytesMax) this.#envelope ??= new Envelope()
    if (this.#envelope) for (const part of this.#parts.splice(0)) this.#envelope.push(part)
  }

  end(): Buffer | Faulty {
    if (this.#envelope === undefined)
      return this.#parts.length === 1 ? (this.#parts[0] as Buffer) : Buffer.concat(this.#parts)
    const { fields } = this.#envelope
    const refusal = invalid(fields, sizeRule)
    if (!refusal.isAnswer) return refusal
    return invalid(fields, `the call was answered, but ${sizeRule}`, errorCodes.carrier)
  }
}

/** Each line has its newline, which the last one may lack. */
export async function* messageLines(reader: ChunkReader): AsyncGenerator<Buffer | Faulty> {
  let line = new MessageBytes()
  for (let part = await reader.linePart(); part; part = await reader.linePart()) {
    line.push(part)
    if (!endsLine(part)) continue
    yield line.end()
    line = new MessageBytes()
  }
  if (!line.isEmpty) yield line.end()
}

export function endsLine(part: Buffer): boolean {
  return part.at(-1) === 0x0a
}
