// Short messages that several sessions all send. They are framed once, and wait in one memory for all
// sessions. Each copies them into its records, numbers them and encrypts them with its own key.
//
// Order is kept: a session ends the batch before it sends anything else or closes. The batch also ends
// with the turn of the event loop, and when a session's queue reaches its high-water mark.

import type { Clock } from '@myelin/base'
import { messageHeaderBytes, writeMessageHeader } from '@myelin/wire'
import type { Outgoing } from './core/outgoing.ts'
import { LastingSession } from './lasting-session.ts'
import { lingerMsMax, recordBytesMax } from './limits.ts'
import { Frames } from './messages/frames.ts'
import { gatheredMax } from './records/record-writer.ts'
import type { Session } from './session.ts'

export class SharedBatch {
  readonly #type: string
  readonly #members: readonly Outgoing[]
  readonly #clock: Clock
  readonly #payloadBytesMax: number
  /** Each becomes one record. */
  #records: Frames[] = []
  /** The members that have not got the frames yet, while those are passed on. */
  #due: Outgoing[] | undefined
  #flushedMs: number
  #isOpen = true

  private constructor(type: string, members: readonly Outgoing[], clock: Clock) {
    this.#type = type
    this.#members = members
    this.#clock = clock
    this.#flushedMs = clock.monotonicMs()
    this.#payloadBytesMax = members.reduce(
      (bytes, member) => Math.min(bytes, member.batchedBytesMax),
      recordBytesMax,
    )
    for (const member of members) member.share(this)
  }

  /** Whether the session is so busy that it keeps messages back until the end of the turn anyway. */
  static isLingering(session: Session): boolean {
    return outgoingOf(session)?.isLingering === true
  }

  /** Each session must just have accepted a message of this type. The caller calls `end` in this turn. */
  static open(type: string, sessions: readonly Session[], clock: Clock): SharedBatch | undefined {
    const members = sessions.map(outgoingOf)
    if (!members.every((member) => member !== undefined)) return undefined
    for (const member of members) member.prepareToShare()
    return new SharedBatch(type, members, clock)
  }

  /** Adds the message `head ‖ payload`. Returns false if it has to be posted to each session instead. */
  add(head: Uint8Array, payload: Uint8Array): boolean {
    const bytes = head.length + payload.length
    if (bytes > this.#payloadBytesMax || this.#due !== undefined) return false
    let frames = this.#records.at(-1)
    if (frames === undefined || frames.length + messageHeaderBytes + bytes >= recordBytesMax) {
      if (this.#records.length === gatheredMax) this.#flush()
      if (!this.#isOpen) return false
      frames = new Frames()
      this.#records.push(frames)
    }
    const body = writeMessageHeader(frames.memory, frames.length, 0, 0, 0, 0, bytes)
    frames.memory.set(head, body)
    frames.memory.set(payload, body + head.length)
    frames.length = body + bytes
    frames.count += 1
    if (this.#clock.monotonicMs() - this.#flushedMs > lingerMsMax) this.#flush()
    return true
  }

  /** Passes on what is left. May be called more than once. */
  end(): void {
    this.#isOpen = false
    this.#flush()
    for (const member of this.#members) member.unshare(this)
  }

  #flush(): void {
    const records = this.#records
    if (records.length === 0) return
    // A transport may call back from within a write. The inner call then serves the other members.
    const isInner = this.#due !== undefined
    this.#due ??= this.#members.toReversed()
    for (let member = this.#due.pop(); member !== undefined; member = this.#due.pop())
      if (!member.postFrames(this.#type, records)) this.#isOpen = false
    if (isInner) return
    this.#due = undefined
    this.#records = []
    for (const frames of records) frames.release()
    this.#flushedMs = this.#clock.monotonicMs()
  }
}

function outgoingOf(session: Session): Outgoing | undefined {
  return session instanceof LastingSession && session.isOpen ? session.outgoing : undefined
}
