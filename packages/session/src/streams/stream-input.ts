// The receiving direction of a stream: the bytes that wait for the reader, the credit that the peer has for more, and
// whether the reader has seen all of them.

import { AsyncQueue } from '@myelin/base'
import type { SessionErrorCode } from '../errors.ts'
import { dataWindowBytes } from '../limits.ts'
import { ReceiveCredit } from '../messages/credit.ts'
import type { AdaptiveWindow } from '../messages/window.ts'
import type { StreamDisposal } from './stream-disposal.ts'
import type { StreamOutcome } from './stream-outcome.ts'

interface InputParts {
  readonly window: AdaptiveWindow
  readonly outcome: Pick<StreamOutcome, 'failure' | 'resetError'>
  readonly disposal: Pick<StreamDisposal, 'hasReadEnd'>
  /** Called when bytes were read or dropped. `streamLimit` is a new limit to announce, or 0. */
  taken(bytes: number, streamLimit: number): void
}

// There is one chunk per frame, with at least one byte. The flow control limits the bytes.
const chunksMax = dataWindowBytes

export class StreamInput {
  /** Whether nothing more is taken from the peer. */
  isDone = false
  /** Whether the peer was asked to stop sending. */
  isStopped = false
  readonly #outcome: InputParts['outcome']
  readonly #disposal: InputParts['disposal']
  readonly #taken: InputParts['taken']
  readonly #credit: ReceiveCredit
  readonly #inbox: AsyncQueue<Uint8Array>
  #isFinReceived = false
  #isCut = false

  constructor({ window, outcome, disposal, taken }: InputParts) {
    this.#outcome = outcome
    this.#disposal = disposal
    this.#taken = taken
    this.#credit = new ReceiveCredit(window)
    this.#inbox = new AsyncQueue(chunksMax, ({ length }) => {
      taken(length, this.isDone ? 0 : this.#credit.release(length))
    })
  }

  /** Whether the reader has left bytes unread, or has left before the end. */
  get isCut(): boolean {
    return this.#isCut
  }

  /** A direction that was cut fails every read after its last bytes, not only the first. */
  async next(): Promise<IteratorResult<Uint8Array>> {
    const next = await this.#inbox.next()
    if (next.done && this.#isFinReceived && !this.#isCut) this.#disposal.hasReadEnd = true
    if (!next.done || this.#isFinReceived || this.isStopped) return next
    const error = this.#outcome.resetError ?? this.#outcome.failure
    if (error !== undefined) throw error
    return next
  }

  /** Counts bytes of the peer against its credit. Returns the code of a violation, or undefined. */
  admit(bytes: number): SessionErrorCode | undefined {
    // Nothing may follow the end of a direction, whether it was a fin or a reset.
    if (this.isDone) return 'SESSION_PROTOCOL'
    return this.#credit.receive(bytes) ? undefined : 'SESSION_FLOW_CONTROL'
  }

  /** Drops bytes that were on their way when the peer was asked to stop. */
  skip(bytes: number): void {
    this.#taken(bytes, 0)
  }

  push(payload: Uint8Array): void {
    if (payload.length > 0) this.#inbox.push(payload)
  }

  /** The reader gets what has arrived, and then the clean end. */
  finReceived(): void {
    this.#isFinReceived = true
    this.close()
  }

  /** The reader gets what has arrived, and then the error of the outcome, if there is one. */
  close(): void {
    this.#inbox.close()
  }

  /** Notes what the reader loses by leaving now. */
  leave(): void {
    this.#isCut ||= !this.isDone || this.#inbox.size > 0
  }

  /** Drops what has arrived. Bytes that will not be read must not use up the session's credit. */
  drop(): void {
    void this.#inbox.return()
  }

  /** Called when the session has ended. */
  fail(): void {
    // Incomplete data is dropped. A slow reader would otherwise keep it in memory, session after
    // session.
    if (!this.isDone) while (this.#inbox.size > 0) void this.#inbox.next()
    this.close()
  }
}
