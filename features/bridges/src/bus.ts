// What a bridge needs of a broker.

import type { HealthLine } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'

export interface BusMessage {
  /** The parts of the address. */
  readonly path: readonly string[]
  readonly payload: Uint8Array
  /** The parts of the address for the answer. */
  readonly answerPath?: readonly string[] | undefined
  /** Undefined if the sender expects no answer. It may return a promise, which rejects if the broker refuses. */
  readonly answer?: ((result: BusAnswer) => unknown) | undefined
  /** Whether the broker keeps it until it is acknowledged, and limits how many such messages it sends. */
  readonly isKept?: boolean | undefined
}

export type BusAnswer = { readonly payload: Uint8Array } | { readonly error: string }

/** A connection to a broker. */
export interface Bus extends AsyncDisposable {
  /** What stands between the parts of an address, for errors; a slash by default. */
  readonly separator?: string
  /** Receives everything below an address. Acknowledge a message when the promise of `take` has resolved. */
  listen(path: readonly string[], take: (message: BusMessage) => unknown): Promise<void>
  /** `author` is the peer that has written the payload. Its id travels beside the payload. */
  publish(path: readonly string[], payload: Uint8Array, author?: AgentId): Promise<void>
  /** Rejects if no program answers. */
  request(path: readonly string[], payload: Uint8Array, author?: AgentId): Promise<Uint8Array>
  /** The state of the connection. */
  health?(): readonly HealthLine[]
}
