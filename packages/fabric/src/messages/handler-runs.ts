// Calls a handler, and tells the sender how it has ended. However that is, the message is released.

import { type Clock, isError, isPromise, type Logger, MyelinError } from '@myelin/base'
import { exceptionFields } from '@myelin/base/exceptions'
import { type Drain, FabricError, Refusal } from '@myelin/connections'
import type { AgentId } from '@myelin/identity'
import { isFeatureType, type MessageTypes } from '@myelin/wire'
import {
  answerFailure,
  answerNotStarted,
  type Deliverable,
  encodeAnswer,
  InvalidAnswer,
  invalidAnswerText,
  reply,
} from './deliverable.ts'
import { type HandlerSignals, Input } from './handler-input.ts'
import type { Handler } from './message.ts'
import { isStreamOfValues, sendValues } from './streamed-answer.ts'

/** The result of a handler whose answer has been streamed. */
const answered = Symbol()
/** How long mail waits whose handler has found the disk full. */
const diskFullWaitMs = 10_000
const sqliteFull = 13
const causesMax = 8

/** Counts messages by outcome. */
export interface DispatchCounts {
  /** Messages that a handler has finished or a reader has taken. */
  handled: number
  /** Messages of a type without a handler. */
  unhandled: number
  /** Messages that the rules, the rate limits or the codec refused. */
  refused: number
  /** Messages whose handler has thrown an error. */
  failed: number
  /** Requests that their caller has cancelled, or whose answer it reads too slowly to take. */
  unanswered: number
}

interface RunParts {
  readonly clock: Clock
  readonly types: MessageTypes
  readonly logger: Logger
  readonly drain: Drain
}

export class HandlerRuns {
  readonly #parts: RunParts
  readonly #counts: DispatchCounts
  readonly #running: RunningHandlers
  readonly #signals: HandlerSignals

  constructor(
    parts: RunParts,
    counts: DispatchCounts,
    running: RunningHandlers,
    signals: HandlerSignals,
  ) {
    this.#parts = parts
    this.#counts = counts
    this.#running = running
    this.#signals = signals
  }

  /** The handlers of features end when those close, which is after the drain. */
  drainOf(type: string): Drain | undefined {
    return isFeatureType(this.#parts.types, type) ? undefined : this.#parts.drain
  }

  unhandled(message: Deliverable, hasStarted: boolean): void {
    this.#counts.unhandled += 1
    if (hasStarted) answerFailure(message, 'FABRIC_NO_HANDLER')
    else answerNotStarted(message)
  }

  run(handler: Handler<unknown>, message: Deliverable, input: Input): void {
    this.#running.begin()
    let result: unknown
    try {
      result = handler(input)
    } catch (error) {
      // Only a handler that declines at once has certainly done nothing.
      this.#settle(message, input, error, false)
      return
    }
    this.#continue(message, input, result)
  }

  /** Does the same for a plain message, which `hold` makes only if it is needed. Returns false then. */
  runAtOnce(handler: Handler<unknown>, input: Input, hold: () => Deliverable): boolean {
    this.#running.begin()
    let result: unknown
    try {
      result = handler(input)
    } catch (error) {
      this.#settle(hold(), input, error)
      return false
    }
    if (typeof result === 'object') {
      this.#continue(hold(), input, result)
      return false
    }
    this.#counts.handled += 1
    this.#running.end()
    return true
  }

  #continue(message: Deliverable, input: Input, result: unknown): void {
    if (isPromise(result)) this.#await(result, message, input)
    else this.#finish(message, input, result)
  }

  #await(work: Promise<unknown>, message: Deliverable, input: Input): void {
    const { from } = input
    const { length } = message.payload
    const drain = this.drainOf(message.type)
    drain?.begin()
    this.#running.hold(from, 1, length)
    work.then(
      (value) => {
        this.#running.hold(from, -1, -length)
        this.#finish(message, input, value)
        drain?.end()
      },
      (error) => {
        this.#running.hold(from, -1, -length)
        this.#settle(message, input, error)
        drain?.end()
      },
    )
  }

  #finish(message: Deliverable, input: Input, result: unknown): void {
    if (isStreamOfValues(result, message)) {
      const sending = sendValues(result, message, input.signal, this.#parts)
      this.#await(
        sending.then(() => answered),
        message,
        input,
      )
      return
    }
    try {
      if (message.kind === 'request' && result !== answered) this.#answer(message, result)
    } catch (error) {
      this.#settle(message, input, error)
      return
    }
    this.#counts.handled += 1
    this.#end(message, input)
  }

  #settle(message: Deliverable, input: Input, error: unknown, hasStarted = true): void {
    const code = error instanceof FabricError ? error.code : undefined
    message.blame?.(error)
    // However a cancelled handler ends, that is no fault, and its caller must not fill the log.
    if (message.served?.isCancelled) this.#counts.unanswered += 1
    else if (error instanceof Refusal)
      answerFailure(message, 'FABRIC_HANDLER_REFUSED', error.message, error)
    // The handler of `*` has left the message unhandled.
    else if (code === 'FABRIC_NO_HANDLER') this.unhandled(message, hasStarted)
    // With a cause, it is about a request that the handler has made.
    else if (code === 'FABRIC_ANSWER_STREAMED' && (error as Error).cause === undefined)
      answerFailure(message, code)
    // A feature closes before its agent does.
    else if (
      this.#signals.isClosingError(error) ||
      (code === 'FABRIC_CLOSED' && isFeatureType(this.#parts.types, message.type))
    ) {
      message.postpone?.()
      answerFailure(message, 'FABRIC_HANDLER_FAILED', 'the agent is closing', { reason: 'closing' })
    } else {
      this.failed(message.type, input.from, error)
      // A program decides for itself what a full disk means.
      if (isFeatureType(this.#parts.types, message.type) && isDiskFull(error))
        message.postpone?.(diskFullWaitMs)
      const said = error instanceof InvalidAnswer ? invalidAnswerText : undefined
      answerFailure(message, 'FABRIC_HANDLER_FAILED', said)
    }
    this.#end(message, input)
  }

  #end(message: Deliverable, input: Input): void {
    Input.finish(input)
    message.release()
    this.#running.end()
  }

  #answer(message: Deliverable, result: unknown): void {
    const { type, bytes } = encodeAnswer(this.#parts.types, message.type, result)
    // This is checked first, because an error with its stack trace and log line is expensive, and a
    // peer that reads no answers decides how often it happens.
    if (message.canReply?.(bytes.length) === false) this.#counts.unanswered += 1
    else reply(message, bytes, type)
  }

  failed(type: string, from: AgentId, error: unknown): void {
    this.#counts.failed += 1
    const { types, logger } = this.#parts
    const { reason, stack } = exceptionFields(error)
    // A tunnel that loses its session is no fault of the program, and must not appear in its output.
    const isExpected = error instanceof MyelinError && isFeatureType(types, type)
    logger.log('error', 'handler-failed', { type, from, reason, ...(!isExpected && { stack }) })
  }
}

function isDiskFull(error: unknown, causes = causesMax): boolean {
  if (!isError(error)) return false
  const { code, errcode } = error as { readonly code?: unknown; readonly errcode?: unknown }
  if (code === 'ENOSPC' || code === 'EDQUOT' || errcode === sqliteFull) return true
  return causes > 0 && isDiskFull(error.cause, causes - 1)
}

/** Limits for messages whose handlers have not finished, and for their payload bytes. */
export interface HeldMax {
  readonly messages: number
  readonly bytes: number
}

/** Counts the handlers that have not finished: in all for the drain, and by sender for its limits. */
export class RunningHandlers {
  readonly #heldMax: HeldMax
  readonly #heldOf = new Map<AgentId, { messages: number; bytes: number }>()
  #running = 0
  #idle: (() => void) | undefined

  constructor(heldMax: HeldMax) {
    this.#heldMax = heldMax
  }

  /** Resolves when no handler is running. */
  idle(): Promise<void> {
    if (this.#running === 0) return Promise.resolve()
    return new Promise((resolve) => {
      this.#idle = resolve
    })
  }

  isBusyWith(agent: AgentId, share = 1): boolean {
    // This avoids a lookup for handlers that finish at once.
    const held = this.#heldOf.size === 0 ? undefined : this.#heldOf.get(agent)
    if (held === undefined) return false
    const { messages, bytes } = this.#heldMax
    return held.messages >= messages * share || held.bytes >= bytes * share
  }

  /** A handler that does not finish at once is counted for its sender. */
  hold(agent: AgentId, messages: number, bytes: number): void {
    let held = this.#heldOf.get(agent)
    if (held === undefined) {
      held = { messages: 0, bytes: 0 }
      this.#heldOf.set(agent, held)
    }
    held.messages += messages
    held.bytes += bytes
    if (held.messages === 0) this.#heldOf.delete(agent)
  }

  begin(): void {
    this.#running += 1
  }

  end(): void {
    this.#running -= 1
    if (this.#running > 0) return
    this.#idle?.()
    this.#idle = undefined
  }
}
