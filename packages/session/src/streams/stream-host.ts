// What a stream needs from its surroundings, and what it shows to them.

import type { AdaptiveWindow } from '../messages/window.ts'
import type { StreamOutcome } from './stream-outcome.ts'

/** What a stream needs from the table that contains it. */
export interface StreamHost<Stream> {
  /** Called when the stream has bytes or its end to send. */
  ready(stream: Stream): void
  /** Called when the application has taken bytes. `streamLimit` is a new limit to announce, or 0. */
  taken(stream: Stream, bytes: number, streamLimit: number): void
  sendReset(stream: Stream, code: number): void
  sendStop(stream: Stream, code: number): void
  sendReceipt(stream: Stream): void
  /** Called when both directions have ended. */
  finished(stream: Stream): void
  /** Called for bytes of the peer that this side has asked for. */
  expected(bytes: number): void
  /** Returns the window for the received bytes. */
  window(): AdaptiveWindow
}

/** How far the sending direction of a stream has come. */
export interface SendProgress extends Pick<StreamOutcome, 'stopCode' | 'hasLostBytes'> {
  readonly isFinSent: boolean
  readonly isAnswered: boolean
  /** The error that the reader will get behind the bytes that have arrived. */
  readonly readError: Error | undefined
}
