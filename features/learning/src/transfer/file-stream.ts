// A stream that carries a file of weights, or the rest of one. The worker opens it, and both sides begin with a line
// of JSON. The bytes of the file follow from a place on, without those that its copies describe.
//
//   download   worker: { hash, from, base? }              coordinator: { copies }, and the bytes
//   upload     worker: { taskId, hash, bytes, copies }    coordinator: { from }    worker: the bytes
//              coordinator: { isStored }
//
// Instead of its first line, the coordinator may say { refused }.

import { concatBytes, emptyBytes, mib, utf8Decode } from '@myelin/base'
import type { Agent } from '@myelin/fabric'
import { LearningError } from '../errors.ts'
import type { ArrivingFile } from './arriving-file.ts'
import type { Copy } from './copies.ts'

export type SessionStream = Awaited<ReturnType<Agent['stream']>>

/** The types of the streams. The roles of a training have them already. */
export const streamTypes = { download: 'coordination', upload: 'neural-update' } as const

const lineBytesMax = mib
const pieceBytes = 256 * 1024
const wordBytes = 8
const lineFeed = 10

/** Hears how much of the file is behind. */
type Progress = (bytes: number) => void

export class FileStream implements Disposable {
  readonly #stream: SessionStream
  readonly #chunks: AsyncIterator<Uint8Array>
  #rest: Uint8Array = emptyBytes
  #isFinished = false
  /** Memory for pieces, the oldest first. */
  readonly #staged: Uint8Array[] = []

  constructor(stream: SessionStream) {
    this.#stream = stream
    this.#chunks = stream[Symbol.asyncIterator]()
  }

  say(line: object): void {
    this.#stream.write(`${JSON.stringify(line)}\n`)
  }

  expect(): void {
    this.#stream.expect()
  }

  finish(): void {
    this.#isFinished = true
    this.#stream.finish()
  }

  async line(): Promise<Readonly<Record<string, unknown>>> {
    const parts: Uint8Array[] = []
    for (let bytes = 0; bytes < lineBytesMax; bytes += parts.at(-1)!.length) {
      await this.#fill()
      const end = this.#rest.indexOf(lineFeed)
      parts.push(new Uint8Array(this.#take(end < 0 ? this.#rest.length : end + 1)))
      if (end < 0) continue
      try {
        return Object(JSON.parse(utf8Decode(concatBytes(...parts)) ?? ''))
      } catch {
        break
      }
    }
    throw broken('has a line that cannot be read')
  }

  async send(file: Uint8Array, from: number, copies: readonly Copy[], progress: Progress) {
    let at = from
    for (const [start, length] of remaining(copies, from, file.length)) {
      for (; at < start; progress(at)) {
        const piece = file.subarray(at, Math.min(start, at + pieceBytes))
        at += piece.length
        if (!this.#stream.write(this.#copyOf(piece))) await this.#stream.drained()
      }
      at += length
    }
    progress(at)
  }

  async receive(file: ArrivingFile, copies: readonly Copy[], base: Uint8Array, progress: Progress) {
    file.isJoined ||= file.length > 0 || copies.length > 0
    for (const [start, length, from, source] of remaining(copies, file.length, file.bytes)) {
      for (; file.length < start; progress(file.length)) {
        if (this.#rest.length === 0) await this.#fill()
        await file.append(this.#take(start - file.length))
      }
      if (source === 'file') await file.repeat(from, length)
      else await file.append(base.subarray(from, from + length))
    }
    progress(file.length)
  }

  /** Ends a stream that is in progress, so that both sides fail. */
  [Symbol.dispose](): void {
    if (!this.#isFinished) this.#stream.reset()
    this.#stream.stop()
  }

  /**
   * The weights of a coordinator change while a piece may still be queued. V8 also copies shared memory byte by byte unless both sides are
   * aligned alike, and a record is not.
   */
  #copyOf(piece: Uint8Array): Uint8Array {
    if (piece.length < pieceBytes) return piece.slice()
    const hasLeft = this.#stream.queuedBytes <= (this.#staged.length - 1) * pieceBytes
    const memory = hasLeft ? this.#staged.shift()! : new Uint8Array(pieceBytes + wordBytes)
    this.#staged.push(memory)
    const start = piece.byteOffset % wordBytes
    memory.set(piece, start)
    return memory.subarray(start, start + pieceBytes)
  }

  async #fill(): Promise<void> {
    if (this.#rest.length > 0) return
    const next = await this.#chunks.next()
    if (next.done === true) throw broken('has ended early')
    this.#rest = next.value
  }

  #take(length: number): Uint8Array {
    const part = this.#rest.subarray(0, length)
    this.#rest = this.#rest.subarray(part.length)
    return part
  }
}

/** The copies from a place on, and an empty one at the end of the file. */
function remaining(copies: readonly Copy[], from: number, bytes: number): Copy[] {
  return [...copies.filter(([at]) => at >= from), [bytes, 0, 0, 'base']]
}

export function broken(how: string): LearningError {
  return new LearningError('LEARNING_SWARM_FAILED', `a stream of weights ${how}`, {
    kind: 'recoverable',
  })
}
