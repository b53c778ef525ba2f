// What `NarrowedAgent` gives the operations of the door. Each can be asked whether it is still allowed.

import type { HandlerInput, Received } from '@myelin/fabric'
import type { DoorOperation } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import type { TakenMail } from '@myelin/mail'
import type { SessionStream } from '@myelin/session'

/** Something that was allowed when it began. */
export interface Permitted {
  /** Throws `NODE_DOOR_FORBIDDEN` if the rights of the program do not allow it any more. */
  check(): void
}

export interface Parcel {
  readonly type: string
  readonly payload: Uint8Array
}

/** What a peer has sent. */
export interface Arrival extends Parcel, Permitted {
  readonly from: AgentId
  /** Mail has these among its own fields. */
  readonly sent?: Pick<Received, 'timestampMs' | 'priority' | 'trace'>
}

export interface ArrivedMessage extends Arrival {
  readonly isRequest: boolean
  readonly isAwaited: boolean
  readonly input: Pick<HandlerInput, 'signal' | 'deadlineMs' | 'isStreamed'>
  /** Makes the result of a handler from the answer of the program. */
  reply(answer: Parcel): unknown
}

export interface ArrivedMail extends Arrival {
  readonly mail: Omit<TakenMail, 'payload'>
}

export interface PermittedStream extends Permitted {
  readonly stream: SessionStream
  readonly peer: AgentId
}

export interface PermittedAnswer extends Permitted {
  readonly values: AsyncIterable<Received>
  /** Checks one of the values, and encodes it. */
  read(value: Received): Arrival
}

export type Channel = Permitted & Disposable

/** An operation that a feature has declared. */
export interface PermittedOperation {
  readonly operation: DoorOperation<object>
  /** Opens the feature, and calls `work` in the turn in which the right was checked. */
  use<Value>(
    work: (running: object, permitted: Permitted) => Value | Promise<Value>,
  ): Promise<Value>
}

/** The options of the frame that carries an arrival. Only the extension `exact` has its time and priority. */
export function optionsFor({ sent }: Arrival, isExact: boolean, others?: object): string {
  const details = isExact &&
    sent !== undefined && { timestampMs: sent.timestampMs, priority: sent.priority }
  const trace = sent?.trace
  return details || others || trace ? JSON.stringify({ ...others, ...details, trace }) : ''
}
