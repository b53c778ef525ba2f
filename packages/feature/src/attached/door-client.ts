// The calls of one feature in an attached program. They are sent in the order in which the program
// has made them, at most once, and fail with the errors that the feature has in an own agent.

import { type ErrorDetails, type ErrorReason, MyelinError, sleep, stoppable } from '@myelin/base'
import type { ItemOf, MethodTypes } from '@myelin/command'
import type { Subscription } from '@myelin/fabric'
import { pack, unpack } from '../calls/packed-form.ts'
import type { HeldLock } from '../control/door-locks.ts'
import type { DoorMethods, ProgramDoor } from '../program-door.ts'
import { lockNumberOf } from './lock-numbers.ts'
import { PendingRead, requireAwaited } from './pending-read.ts'

export interface FeatureErrors {
  /** Makes the error for an argument that the door does not accept. */
  refusal(message: string, why?: ErrorReason): Error
  /** Returns the class of the errors with a code, if the feature has one. */
  classOf?(code: string): ErrorClass | undefined | Promise<ErrorClass | undefined>
}

type ErrorClass = new (code: never, message: string, details: ErrorDetails) => Error

export interface ChangeSource<Change> {
  readonly after: string | undefined
  readonly signal: AbortSignal | undefined
  /** Asks for the cursor behind all changes so far. */
  now(): Promise<string>
  read(after: string, signal: AbortSignal): AsyncIterable<Change>
}

/** The pause before a read is repeated at an agent that has gone. */
const retryMs = 200

export class DoorClient<Methods extends MethodTypes<Methods>> {
  readonly door: ProgramDoor<Methods>
  readonly #errors: FeatureErrors
  /** Resolves when the next call may be sent. */
  #sent: Promise<unknown> = Promise.resolve()

  constructor(door: ProgramDoor<Methods>, errors: FeatureErrors) {
    this.door = door
    this.#errors = errors
  }

  /** The parameters are copied at once, so the caller may go on using them. */
  async call<Name extends keyof Methods & string>(
    method: Name,
    params: Methods[Name]['params'],
    signal?: AbortSignal,
  ): Promise<Methods[Name]['result']> {
    const copy = this.#copy(params)
    return await this.send((methods) => methods.call(method, copy, signal), signal)
  }

  /** Like `call`, for a write that requires a lock. The agent gets its number as `lock`, if it knows it. */
  async callLocked<Name extends keyof Methods & string>(
    method: Name,
    params: Methods[Name]['params'],
    lock: HeldLock | undefined,
  ): Promise<Methods[Name]['result']> {
    const copy = this.#copy(params) as object
    return await this.send((methods) => methods.call(method, { ...copy, ...this.lockParams(lock) }))
  }

  /** Checks a lock, and returns the parameter for it. Call this right before you send. */
  lockParams(lock: HeldLock | undefined): { readonly lock?: number } {
    lock?.assertHeld()
    const number = lock && lockNumberOf(this.door, lock)
    return number === undefined ? {} : { lock: number }
  }

  /** Yields the values of a method that streams, on one connection. */
  async *follow<Name extends keyof Methods & string>(
    method: Name,
    params: Methods[Name]['params'],
    signal: AbortSignal,
  ): AsyncGenerator<ItemOf<Methods[Name]['result']>, void> {
    const copy = this.#copy(params)
    const values = await this.send((methods) => methods.follow(method, copy, signal), signal)
    try {
      yield* values
    } catch (error) {
      throw await this.#translate(error)
    }
  }

  /** Returns all values of a method that streams and ends by itself. */
  async collect<Name extends keyof Methods & string>(
    method: Name,
    params: Methods[Name]['params'],
  ): Promise<ItemOf<Methods[Name]['result']>[]> {
    const values = []
    for await (const value of this.follow(method, params, new AbortController().signal))
      values.push(value)
    return values
  }

  /** Runs `start` when all earlier calls have been sent. Later calls do not wait for its result. */
  async send<Value>(
    start: (methods: DoorMethods<Methods>) => Promise<Value>,
    signal?: AbortSignal,
  ): Promise<Value> {
    const earlier = this.#sent
    const started = Promise.all([this.door.reach(signal), earlier]).then(([methods]) => ({
      result: start(methods),
    }))
    this.#sent = started.then(ignore, () => earlier)
    try {
      return await (await started).result
    } catch (error) {
      throw await this.#translate(error)
    }
  }

  /** Holds back all later calls until `work` has settled, and returns it. */
  before<Value>(work: Promise<Value>): Promise<Value> {
    const earlier = this.#sent
    this.#sent = work.then(ignore, ignore).then(() => earlier)
    return work
  }

  /** Starts a read that is synchronous in an own agent. `call` is its name in error messages. */
  read<Value>(call: string, read: () => Promise<Value>): PendingRead<Value> {
    return PendingRead.start(this.door, call, read)
  }

  /** Keeps a channel open across restarts of the agent. Later calls are sent when it is open. */
  keep(what: string, open: Parameters<ProgramDoor<Methods>['keep']>[1]): Subscription {
    const kept = this.door.keep(what, open)
    const ready = this.before(kept.ready).catch(async (error: unknown) => {
      throw await this.#translate(error)
    })
    return { ready, [Symbol.dispose]: () => kept[Symbol.dispose]() }
  }

  /** Reads changes from this call on, and continues behind the last one after a restart of the agent. */
  changes<Change extends { readonly cursor: string }>(
    source: ChangeSource<Change>,
  ): AsyncGenerator<Change> {
    const first = source.after ?? this.before(source.now())
    const client = this
    return stoppable(async function* (stop) {
      let after = await first
      const changes = client.resume(stop, (signal) => source.read(after, signal))
      for await (const change of changes) {
        after = change.cursor
        yield change
      }
    }, source.signal)
  }

  /** Calls `read` again whenever the agent goes away. It ends cleanly only at `stop`, or when the program detaches. */
  async *resume<Item>(
    stop: AbortSignal,
    read: (signal: AbortSignal) => AsyncIterable<Item>,
  ): AsyncGenerator<Item, void> {
    const signal = AbortSignal.any([stop, this.door.closeSignal])
    while (!signal.aborted) {
      try {
        for await (const item of read(signal)) {
          if (signal.aborted) return
          yield item
        }
      } catch (error) {
        if (!signal.aborted && !isAgentAway(error)) throw error
      }
      await this.pause(signal)
    }
  }

  /** Waits briefly before another attempt, or until the signal aborts. */
  async pause(signal: AbortSignal): Promise<void> {
    await sleep(this.door.clock, retryMs, signal).catch(ignore)
  }

  /** An option that is null counts as left out, as in an own agent. */
  #copy<Params>(params: Params): Params {
    requireAwaited(params)
    const given = Object.entries(params as object).filter(([, value]) => value !== null)
    try {
      return unpack(pack(Object.fromEntries(given))) as Params
    } catch (error) {
      throw this.#errors.refusal((error as Error).message)
    }
  }

  async #translate(error: unknown): Promise<unknown> {
    if (!(error instanceof MyelinError)) return error
    const { code, message, kind, reason, data } = error
    if (code === 'NODE_CONTROL') return this.#errors.refusal(message, { reason, data })
    const Class = await this.#errors.classOf?.(code)
    return Class === undefined ? error : new Class(code as never, message, { kind, reason, data })
  }
}

/** A time as the door takes it: in whole milliseconds from 1 on. The door refuses other values. */
export function doorTimeMs(timeMs: number | undefined): number | undefined {
  return typeof timeMs === 'number' && timeMs >= 0 ? Math.max(1, Math.ceil(timeMs)) : timeMs
}

/** Whether a call has failed because the agent is shutting down or gone. */
function isAgentAway(error: unknown): boolean {
  if (!(error instanceof MyelinError)) return false
  return /_CLOSED$|^NODE_DAEMON_ABSENT$/.test(error.code) || error.reason === 'closed'
}

function ignore(): void {}
