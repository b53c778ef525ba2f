// A link over a stream of a session, with flow control of its own, like a channel of SSH. What a stream
// leaves unread counts against its whole session, so one paused download would stop every message
// between two agents. A link therefore reads ahead, and its writer waits for acknowledgements.
//
// Each frame begins with an i32, big-endian: n > 0 is followed by n bytes, 0 ends the direction, and
// -n says that n more bytes have been read.

import type { Fabric } from '@myelin/fabric'
import { append, ChunkReader } from './chunk-reader.ts'
import { chunkBytes, windowBytes } from './limits.ts'
import { broken, type Link } from './link.ts'

export type SessionStream = Awaited<ReturnType<Fabric['stream']>>

export class StreamLink implements Link {
  readonly reader: ChunkReader = new ChunkReader(this.#chunks())
  /** Throws if nothing may be read or written any more. */
  check: () => void = () => {}
  readonly #stream: SessionStream
  readonly #ended = new AbortController()
  readonly #unsent: Uint8Array[] = []
  readonly #unread: Buffer[] = []
  #unreadBytes = 0
  #unacknowledgedBytes = 0
  #isFinished = false
  #peerState: 'open' | 'finished' | 'closed' = 'open'
  #change: PromiseWithResolvers<void> | undefined

  constructor(stream: SessionStream) {
    this.#stream = stream
    this.#readAhead().catch((error: unknown) => this.#end(error))
  }

  get signal(): AbortSignal {
    return this.#ended.signal
  }

  async write(chunk: Uint8Array | string): Promise<void> {
    this.check()
    if (this.#isFinished) throw broken()
    const bytes = typeof chunk === 'string' ? Buffer.from(chunk) : chunk
    for (let at = 0; at < bytes.length; at += chunkBytes)
      this.#unsent.push(bytes.subarray(at, at + chunkBytes))
    while (!this.#send(this.#peerState === 'closed')) await this.#wait()
    await this.#stream.drained()
  }

  finish(): void {
    if (this.#isFinished) return
    this.#isFinished = true
    unlessEnded(() => this.#send(true) && this.#stream.write(headOf(0)))
  }

  close(): void {
    this.finish()
    this.#stream.finish()
    this.#stop()
  }

  abort(): void {
    this.#stream.reset()
    this.#stop()
  }

  async #readAhead(): Promise<void> {
    const bytesMax = windowBytes + chunkBytes
    const frames = new ChunkReader(this.#stream)
    this.#stream
      .closed()
      .catch((error: unknown) => this.#unreadBytes > bytesMax && this.#end(error))
    for (let head = await frames.exactly(4); head; head = await frames.exactly(4)) {
      let count = head.readInt32BE()
      if (count >= 0 && this.#peerState !== 'open') throw broken()
      if (count === 0) this.#peerState = 'finished'
      if (count < 0) this.#unacknowledgedBytes += count
      if (count <= 0) this.#wake()
      while (count > 0) {
        while (this.#unreadBytes > bytesMax) await this.#wait()
        const chunk = await frames.read(count)
        if (chunk === undefined) throw broken()
        append(this.#unread, chunk)
        this.#unreadBytes += chunk.length
        count -= chunk.length
        this.#wake()
      }
    }
    if (this.#peerState === 'open') throw broken()
    this.#peerState = 'closed'
    this.#wake()
  }

  async *#chunks(): AsyncGenerator<Buffer> {
    for (let readBytes = 0; ; ) {
      while (this.#unread.length === 0 && this.#peerState === 'open') await this.#wait()
      this.signal.throwIfAborted()
      this.check()
      const chunk = this.#unread.shift()
      if (chunk === undefined) return
      this.#unreadBytes -= chunk.length
      readBytes += chunk.length
      if (readBytes >= windowBytes / 4) {
        unlessEnded(() => this.#stream.write(headOf(-readBytes)))
        readBytes = 0
      }
      this.#wake()
      yield chunk
    }
  }

  /** Returns false if something has to wait for the window. */
  #send(ignoresWindow: boolean): boolean {
    while (ignoresWindow || this.#unacknowledgedBytes <= windowBytes) {
      const bytes = this.#unsent.shift()
      if (bytes === undefined) break
      this.#unacknowledgedBytes += bytes.length
      this.#stream.write(headOf(bytes.length))
      this.#stream.write(bytes)
    }
    return this.#unsent.length === 0
  }

  #stop(): void {
    this.#stream.stop()
    this.#end(broken())
  }

  #end(reason: unknown): void {
    this.#ended.abort(reason)
    this.#wake()
  }

  #wait(): Promise<void> {
    this.signal.throwIfAborted()
    this.#change ??= Promise.withResolvers()
    return this.#change.promise
  }

  #wake(): void {
    this.#change?.resolve()
    this.#change = undefined
  }
}

function headOf(count: number): Buffer {
  const head = Buffer.allocUnsafe(4)
  head.writeInt32BE(count)
  return head
}

function unlessEnded(write: () => unknown): void {
  try {
    write()
  } catch {
    // A peer that has closed needs no word, and the reader reports a break.
  }
}
