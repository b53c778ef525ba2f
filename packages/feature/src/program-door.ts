// What a feature gets in a program that is attached to a running agent (docs/guides/attaching.md).

import type { Clock, Logger } from '@myelin/base'
import type { Subscription } from '@myelin/fabric'

/** The methods of the door on one connection. */
export interface DoorMethods {
  call<Result>(method: string, params: object, signal?: AbortSignal): Promise<Result>
  /** Resolves when the method has begun. It runs until the signal aborts. */
  follow<Item>(method: string, params: object, signal: AbortSignal): Promise<AsyncIterable<Item>>
}

export interface ProgramDoor {
  readonly clock: Clock
  readonly logger: Logger
  /** Aborts when the program detaches. */
  readonly closeSignal: AbortSignal
  /** Waits a while for an agent that is away. */
  reach(signal?: AbortSignal): Promise<DoorMethods>
  /** Calls `open` on each connection, and again when what it has opened ends. */
  keep(
    what: string,
    open: (methods: DoorMethods, signal: AbortSignal) => Promise<{ readonly ended: Promise<void> }>,
  ): Subscription
}
