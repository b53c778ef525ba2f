// Binary operations that a feature adds to the SDK protocol (spec/sdk-protocol.md). The door checks the rights of the
// program, opens the feature and handles credit and answers. Programs with narrowed rights cannot use them.

import type { MessageReader, Taken } from '@myelin/mail/reading'

/** The fields of the frame that starts an operation. */
export interface DoorRequest {
  readonly peer: string
  readonly type: string
  readonly payload: Uint8Array
}

export interface DoorMessage extends DoorRequest {
  /** Sent as JSON. */
  readonly options: object
}

interface OperationBasics {
  /** Errors use it. */
  readonly name: string
  readonly op: number
  /** A bit in the flags of the frame. Without it, `op` has to be a number that the door does not handle itself. */
  readonly flag?: number
  /** Ends the refusal "this program has no right to …". */
  readonly purpose: string
}

export interface AnsweredOperation<Running> extends OperationBasics {
  /** The result is sent as JSON. */
  answer(request: DoorRequest, running: Running): Promise<object>
}

export interface ChannelOperation<Running> extends OperationBasics {
  /** Throws to refuse the channel. The function that it returns feeds the channel, which ends with it. */
  channel(request: DoorRequest, running: Running): (channel: DoorChannel) => Promise<void>
}

export interface DoorChannel {
  /** Aborts when the program closes the channel, loses the right to it or leaves. */
  readonly signal: AbortSignal
  /** Resolves with true at the program's `answer`, and with false at its `fail`. Rejects if the channel ends before. */
  give(message: DoorMessage): Promise<boolean>
}

/** A message for a program. Its further fields are sent as options. */
export interface DoorTaken extends Taken {
  readonly from: string
  readonly type: string
  readonly payload: Uint8Array
}

/** Gives a program messages that it ends like mail. */
export interface ReaderOperation<Running> extends OperationBasics {
  /** `subject` is the `type` of the frame. Check the options, which come from the program. `program` is the same for all its readers. */
  reader(
    subject: string,
    options: object,
    running: Running,
    program: object,
  ): Promise<MessageReader<DoorTaken>>
}

export type DoorOperation<Running> =
  | AnsweredOperation<Running>
  | ChannelOperation<Running>
  | ReaderOperation<Running>
