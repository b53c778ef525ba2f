// One connection below a session that can move. A byte stream takes its handlers once, but a new
// connection belongs first to a handshake and then to the session, so its owner can change.

import type { ByteStream, ByteStreamHandlers } from '@myelin/transport'

export class Line implements ByteStreamHandlers {
  readonly stream: ByteStream
  /** Undefined while nobody listens. */
  owner: ByteStreamHandlers | undefined

  constructor(stream: ByteStream) {
    this.stream = stream
  }

  /** Starts the delivery. Call it once. */
  open(owner: ByteStreamHandlers): void {
    this.owner = owner
    this.stream.attach(this)
  }

  /** Drops the connection without telling the owner. */
  cut(): void {
    this.owner = undefined
    this.stream.destroy()
  }

  get borrowsChunks(): boolean | undefined {
    return this.owner?.borrowsChunks
  }

  data(chunk: Uint8Array): void {
    this.owner?.data(chunk)
  }

  drain(): void {
    this.owner?.drain()
  }

  end(): void {
    this.owner?.end()
  }

  closed(error?: Error): void {
    this.owner?.closed(error)
  }
}
