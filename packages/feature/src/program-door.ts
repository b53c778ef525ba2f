// What a feature gets in a program that is attached to a running agent (docs/guides/programs/attaching.md).

import type { Clock, Logger } from '@myelin/base'
import type { ItemOf, MethodTypes } from '@myelin/command'
import type { Subscription } from '@myelin/fabric'
import type { Drain, MessageEnds, MessageReader } from '@myelin/mail/reading'

/** Calls declared methods on one connection. */
export interface DoorMethods<Methods extends MethodTypes<Methods>> {
  call<Name extends keyof Methods & string>(
    method: Name,
    params: Methods[Name]['params'],
    signal?: AbortSignal,
  ): Promise<Methods[Name]['result']>
  /** Resolves when the method has begun. It runs until the signal aborts. */
  follow<Name extends keyof Methods & string>(
    method: Name,
    params: Methods[Name]['params'],
    signal: AbortSignal,
  ): Promise<AsyncIterable<ItemOf<Methods[Name]['result']>>>
}

/** What a reader of a feature reads, by its `ReaderOperation`. */
export interface DoorReading {
  readonly flag: number
  readonly subject: string
  readonly options: object
  /** Whether payloads are decoded by the message types of the program. Otherwise they are bytes. */
  readonly isTyped: boolean
}

export interface ProgramDoor<Methods extends MethodTypes<Methods>> {
  readonly clock: Clock
  readonly logger: Logger
  /** Runs before the program detaches. */
  readonly drain: Drain
  /** Aborts when the program detaches. */
  readonly closeSignal: AbortSignal
  /** Waits a while for an agent that is away. */
  reach(signal?: AbortSignal): Promise<DoorMethods<Methods>>
  /** Lets `close` wait up to its `drainMs` for a write that has begun, and returns it. */
  hold<Value>(work: Promise<Value>): Promise<Value>
  /** Calls `open` on each connection, and again when what it has opened ends. */
  keep(
    what: string,
    open: (
      methods: DoorMethods<Methods>,
      signal: AbortSignal,
    ) => Promise<{ readonly ended: Promise<void> }>,
  ): Subscription
  /** Opens a reader that goes on after a restart of the agent. */
  read<Item extends MessageEnds>(
    reading: DoorReading,
  ): { readonly reader: MessageReader<Item>; readonly ready: Promise<void> }
}
