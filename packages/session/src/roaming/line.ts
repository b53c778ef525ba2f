// One connection below a session that can move. A byte stream takes its handlers once, but a new
// connection belongs first to a handshake and then to the session, so its owner can change.

import type { ByteStream, ByteStreamHandlers } from '@myelin/transport'
import { recycle } from '../records/sealed-buffers.ts'

/** Written records that wait to be recycled. It is no field, because few lines ever have any. */
const writtenOf = new WeakMap<Line, Uint8Array[]>()
/** Further ones are left to the garbage collector. */
const writtenMax = 16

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

  /** Writes a record in a pooled buffer that nothing else keeps. */
  writeAndRecycle(record: Uint8Array): boolean {
    const hasRoom = this.stream.write(record)
    if (this.stream.isHandedOver === undefined) return hasRoom
    const written = writtenOf.get(this) ?? []
    if (written.length < writtenMax) written.push(record)
    writtenOf.set(this, written)
    this.recycle()
    return hasRoom
  }

  /** Returns those buffers to their pool if the system has copied them. */
  recycle(): void {
    const written = writtenOf.get(this)
    if (written === undefined || this.stream.isHandedOver !== true) return
    writtenOf.delete(this)
    for (const record of written) recycle(record)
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
