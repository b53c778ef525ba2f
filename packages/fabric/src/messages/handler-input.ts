// What a handler receives. An `AbortController` costs more than the rest of a request, so the signal
// is made when a handler first looks at it.

import type { Clock } from '@myelin/base'
import type { Drain } from '@myelin/connections'
import type { AgentId } from '@myelin/identity'
import type { Priority } from '@myelin/session'
import type { Caller, Deliverable } from './deliverable.ts'
import type { HandlerInput } from './message.ts'

type StoredMail = Required<Pick<Deliverable, 'cursor' | 'postpone'>>

/** Aborts the controllers that it holds when a signal aborts, with one listener for all. */
class AbortGroup extends Set<AbortController> {
  readonly signal: AbortSignal

  constructor(signal: AbortSignal) {
    super()
    this.signal = signal
    signal.addEventListener('abort', () => {
      for (const controller of this) controller.abort(signal.reason)
    })
  }
}

/** The signals of one agent's handlers. */
export class HandlerSignals {
  readonly clock: Clock
  /** Messages and mail share this one. */
  readonly closing: AbortSignal
  readonly #single: AbortGroup
  readonly #streamed: AbortGroup

  constructor(clock: Clock, drain: Drain) {
    this.clock = clock
    this.closing = drain.signal
    this.#single = new AbortGroup(drain.signal)
    this.#streamed = new AbortGroup(drain.endSignal)
  }

  /** Those of the requests that are being handled. */
  running(isStreamed: boolean): AbortGroup {
    return isStreamed ? this.#streamed : this.#single
  }

  /** Whether a handler has thrown this because the agent is closing. Node.js wraps the reason. */
  isClosingError(error: unknown): boolean {
    const { aborted, reason } = this.closing
    return aborted && (error === reason || (error as Error | undefined)?.cause === reason)
  }
}

export class Input implements HandlerInput {
  readonly type: string
  readonly payload: unknown
  readonly from: AgentId
  readonly kind: Deliverable['kind']
  readonly timestampMs: number
  readonly priority: Priority
  readonly isAwaited: boolean
  declare readonly trace?: string
  readonly #caller: Caller | undefined
  readonly #origin: object | undefined
  readonly #mail: StoredMail | undefined
  readonly #signals: HandlerSignals
  #controller: AbortController | undefined
  #isFinished = false

  constructor(
    message: Deliverable & Pick<HandlerInput, 'trace'>,
    payload: unknown,
    from: AgentId,
    signals: HandlerSignals,
  ) {
    this.type = message.type
    this.payload = payload
    this.from = from
    this.kind = message.kind
    this.timestampMs = message.timestampMs
    this.priority = message.priority
    this.isAwaited = message.kind === 'request' || message.isAcknowledged === true
    if (message.trace !== undefined) this.trace = message.trace
    this.#caller = message.served
    this.#origin = message.origin
    this.#mail = message.cursor === undefined ? undefined : (message as StoredMail)
    this.#signals = signals
  }

  /** The program of this agent that has sent a message. Undefined for the messages of peers. */
  static originOf(input: HandlerInput): object | undefined {
    return #origin in input ? input.#origin : undefined
  }

  /** Undefined unless the message is mail. */
  static mailOf(input: HandlerInput): StoredMail | undefined {
    return #mail in input ? input.#mail : undefined
  }

  /** Called when the handler has ended. It is static, so that handlers do not see it. */
  static finish(input: Input): void {
    input.#isFinished = true
    if (input.#controller !== undefined)
      input.#signals.running(input.isStreamed).delete(input.#controller)
  }

  get signal(): AbortSignal {
    if (this.#caller === undefined) return this.#signals.closing
    this.#controller ??= this.#watch(this.#caller)
    return this.#controller.signal
  }

  get deadlineMs(): number {
    return Math.floor(this.#signals.clock.wallMs() + (this.#caller?.remainingMs ?? Infinity))
  }

  get isStreamed(): boolean {
    return this.#caller?.isStreamed === true
  }

  #watch(caller: Caller): AbortController {
    const running = this.#signals.running(this.isStreamed)
    const controller = new AbortController()
    const abort = () => controller.abort(caller.reason())
    if (caller.isCancelled) abort()
    else if (running.signal.aborted) controller.abort(running.signal.reason)
    else if (!this.#isFinished) {
      running.add(controller)
      caller.watch(abort)
    }
    return controller
  }
}

export const originOf: typeof Input.originOf = (input) => Input.originOf(input)
export const mailOf: typeof Input.mailOf = (input) => Input.mailOf(input)
