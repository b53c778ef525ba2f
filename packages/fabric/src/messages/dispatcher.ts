// Brings a message from its session to the program's handler: it asks the guard, decodes the
// payload, and finds the handler or reader. A failure concerns one message only,
// and its flow-control credit is always returned.

import { AsyncQueue, type Clock, emptyBytes, err, type Logger, type Result } from '@myelin/base'
import type { Drain } from '@myelin/connections'
import {
  FabricError,
  type FailureCode,
  failureOfVerdict,
  isStreamReset,
  Refusal,
} from '@myelin/connections'
import { containedFault, type Gate, type SecurityLog, type Verdict } from '@myelin/guard'
import type { AgentId } from '@myelin/identity'
import type { IncomingMessage, Priority, SessionStream } from '@myelin/session'
import type { MessageRun } from '@myelin/session/bulk'
import {
  featureTypeProblem,
  isFeatureType,
  type MessageType,
  type MessageTypes,
} from '@myelin/wire'
import { isPieceType, wholeTypeOf, withoutTextMark } from '@myelin/wire/values'
import { handledTypesMax, readerQueueMax } from '../limits.ts'
import { answerFailure, type Deliverable, failureTexts } from './deliverable.ts'
import { HandlerSignals, Input } from './handler-input.ts'
import { type DispatchCounts, HandlerRuns, type HeldMax, RunningHandlers } from './handler-runs.ts'
import type { Handler, HandlerInput } from './message.ts'
import { requireType } from './posting.ts'
import type { Shedding } from './shedding.ts'
import { refuseStream } from './stream-refusal.ts'

/** Stands for all types that have neither a handler nor a reader of their own. */
const anyType = '*'

/** The part of the limits for running handlers that is left while memory is very short. */
const shortShare = 1 / 16

/** A stream counts as this many messages, because of its unread bytes. */
const messagesOfStream = 64

/** Stored mail has no sender that waits for a hint. */
type DispatchGate = Pick<Gate, 'incoming' | 'touches'> & Partial<Pick<Gate, 'missingRole'>>

export interface DispatcherParts {
  readonly clock: Clock
  readonly types: MessageTypes
  readonly log: SecurityLog
  readonly logger: Logger
  readonly drain: Drain
  readonly self: AgentId
  /**
   * Limits for all running handlers of one peer together: as much as one session can start. A peer
   * gets no more by opening another session while the handlers of the last one still run.
   */
  readonly held: HeldMax
  readonly shedding: Pick<Shedding, 'refusesIncoming' | 'pressure'>
}

type StreamHandler = (stream: SessionStream, from: AgentId) => unknown

interface Delivery {
  readonly received: Input
  readonly message: Deliverable
}

/** Where the messages of a run go. */
export interface RunRoute {
  /** The bytes with which each message begins, before its payload. */
  readonly head: Uint8Array
  readonly about: string | undefined
  /** Asked for each message, because a handler may dispose itself. */
  handler(): Handler<unknown> | undefined
  /** Called for a message that leaves the run without reaching the handler. */
  skipped?(): void
  unwrap(message: IncomingMessage): Deliverable
}

/** Takes over what arrives before its handler. Returns true if it will call `again` later. */
export type Deferral = (kind: string, isHandled: boolean, again: () => void) => boolean

/** Streams of these types last as long as the sessions in them, so a close does not wait for their handlers. */
const sessionCarriers: readonly string[] = ['tunnel', 'onion']

export class Dispatcher {
  /** Set only while an agent starts or joins. */
  defer: Deferral | undefined
  readonly counts: DispatchCounts = {
    handled: 0,
    unhandled: 0,
    refused: 0,
    failed: 0,
    unanswered: 0,
  }
  readonly #parts: DispatcherParts
  readonly #handlers = new Map<string, Handler<unknown>>()
  /** They are apart, because they are neither listed nor counted as types of their own. */
  readonly #pieceHandlers = new Map<string, Handler<unknown>>()
  /**
   * Gets messages that have no other handler. Mail is excluded: it waits for a handler of its type.
   */
  #lastHandler: Handler<unknown> | undefined
  readonly #streamHandlers = new Map<string, StreamHandler>()
  readonly #readers = new Map<string, AsyncQueue<Delivery>>()
  readonly #running: RunningHandlers
  readonly #signals: HandlerSignals
  readonly #runs: HandlerRuns

  constructor(parts: DispatcherParts) {
    this.#parts = parts
    this.#running = new RunningHandlers(parts.held)
    this.#signals = new HandlerSignals(parts.clock, parts.drain)
    this.#runs = new HandlerRuns(parts, this.counts, this.#running, this.#signals)
  }

  handle(type: string, handler: Handler<unknown>): Disposable {
    if (type === anyType) return this.#handleLast(handler)
    requireType(this.#parts.types, wholeTypeOf(type))
    const handlers = isPieceType(type) ? this.#pieceHandlers : this.#handlers
    if (handlers === this.#handlers) this.#requireFree(type)
    else if (handlers.has(type)) throw exists(type, this.#parts.types)
    handlers.set(type, handler)
    return { [Symbol.dispose]: () => void handlers.delete(type) }
  }

  #handleLast(handler: Handler<unknown>): Disposable {
    if (this.#lastHandler !== undefined) throw exists(anyType, this.#parts.types)
    this.#lastHandler = handler
    return {
      [Symbol.dispose]: () => {
        if (this.#lastHandler === handler) this.#lastHandler = undefined
      },
    }
  }

  handleStream(type: string, handler: StreamHandler): Disposable {
    if (this.#streamHandlers.has(type)) throw exists(type, this.#parts.types)
    if (this.#streamHandlers.size >= handledTypesMax) throw full()
    this.#streamHandlers.set(type, handler)
    return { [Symbol.dispose]: () => void this.#streamHandlers.delete(type) }
  }

  read(type: string): AsyncIterableIterator<HandlerInput> {
    requireType(this.#parts.types, type)
    this.#requireFree(type)
    let isLeft = false
    const queue = new AsyncQueue<Delivery>(readerQueueMax, ({ message }) => {
      if (isLeft) answerFailure(message, 'FABRIC_NO_HANDLER')
      message.release()
    })
    this.#readers.set(type, queue)
    const leave = async (): Promise<IteratorResult<HandlerInput>> => {
      this.#readers.delete(type)
      isLeft = true
      await queue.return()
      return { done: true, value: undefined }
    }
    return {
      next: async () => {
        const next = await queue.next()
        return next.done === true
          ? { done: true, value: undefined }
          : { done: false, value: next.value.received }
      },
      return: leave,
      [Symbol.asyncIterator]() {
        return this
      },
    }
  }

  get types(): string[] {
    return [...this.#handlers.keys(), ...this.#readers.keys(), ...this.#streamHandlers.keys()]
  }

  /** Whether messages of a type have a handler or a reader. */
  takes(type: string): boolean {
    return this.#handlers.has(type) || this.#readers.has(type) || this.#pieceHandlers.has(type)
  }

  /** The handler or reader that would get a message of a type. */
  recipientOf(type: string): object | undefined {
    if (isPieceType(type)) return this.#pieceHandlers.get(type)
    return this.#handlers.get(type) ?? this.#readers.get(type) ?? this.#lastHandler
  }

  /** Whether the agent is closing, so that the program gets no more requests, streams and mail of a type. */
  isDraining(type: string): boolean {
    const { drain, types } = this.#parts
    return drain.signal.aborted && !isFeatureType(types, type) && !isPieceType(type)
  }

  takesStreams(type: string): boolean {
    return this.#streamHandlers.has(type)
  }

  /** Handles a message of a session. */
  dispatch(message: Deliverable, from: AgentId, gate: DispatchGate): void {
    if (
      this.defer?.(
        `message ${message.type}`,
        this.takes(message.type),
        this.dispatch.bind(this, message, from, gate),
      )
    )
      return
    const received = this.#read(message, from, gate)
    if (received === undefined) return
    // Nothing would repeat a plain message, and a running step may need another program of this agent.
    const canRefuse = message.kind === 'request' && from !== this.#parts.self
    if (canRefuse && this.isDraining(message.type)) this.#leaveUnhandled(message)
    else this.#deliver(message, received)
  }

  /** Does the same for a message about a resource that has a handler of its own. */
  dispatchTo(
    handler: Handler<unknown>,
    message: Deliverable,
    { from, gate, about }: { from: AgentId; gate: Gate; about: string },
  ): void {
    const received = this.#read(message, from, gate, about)
    if (received !== undefined) this.#runs.run(handler, message, received)
  }

  routeOf(type: string): RunRoute {
    const handler = () => this.#handlers.get(type)
    return { head: emptyBytes, about: undefined, handler, unwrap: (message) => message }
  }

  /**
   * Handles the messages of a run as long as the gate lets them pass and their handler finishes at once.
   * The first one that fails or takes longer is the last; the others then arrive one by one.
   */
  dispatchRun(run: MessageRun, route: RunRoute, from: AgentId, gate: Gate): void {
    const { head } = route
    const sample = route.unwrap(run.sample)
    const type = this.#parts.types.get(sample.type)
    if (type === undefined || type.resource !== undefined || this.defer !== undefined) return
    if (this.#parts.shedding.pressure !== 'none' || this.#running.isBusyWith(from)) return
    const admits = gate.incomingRun(sample.type, route.about)
    if (admits === undefined) return
    const hold = () => route.unwrap(run.hold())
    for (let bytes = run.nextBytes(head); bytes >= 0; bytes = run.nextBytes(head)) {
      const handler = route.handler()
      if (handler === undefined || !admits(bytes)) return
      const decoded = this.#decode(type, run.take(head.length, bytes), from)
      if (!decoded.ok) {
        route.skipped?.()
        this.#refuseInvalid(hold(), decoded.fault, from)
        return
      }
      const input = new Input(sample, decoded.value, from, this.#signals)
      if (!this.#runs.runAtOnce(handler, input, hold)) return
    }
  }

  /** Returns the decoded message, or undefined if it was refused; the sender is then told so. */
  #read(
    message: Deliverable,
    from: AgentId,
    gate: DispatchGate,
    about?: string,
  ): Input | undefined {
    const verdict = gate.incoming(message.type, message.payload.length)
    if (message.isBounded !== true && this.#running.isBusyWith(from)) {
      this.#parts.log.record({ kind: 'handlers-busy', severity: 'warning', agent: from })
      return this.#refuse(message, 'FABRIC_RATE_LIMITED')
    }
    if (verdict !== 'allowed') return this.#forbid(message, gate, verdict)
    if (message.isBounded !== true && this.#isShed(message.priority, from))
      return this.#refuse(message, 'FABRIC_OVERLOADED')
    const type = this.#parts.types.get(message.type)
    if (type === undefined) {
      const detail = message.type
      this.#parts.log.record({ kind: 'type-unknown', severity: 'warning', agent: from, detail })
      return this.#refuse(message, 'FABRIC_TYPE_UNKNOWN')
    }
    const decoded = this.#decode(type, message.payload, from)
    if (!decoded.ok) return this.#refuseInvalid(message, decoded.fault, from)
    if (about !== undefined) {
      const touched = gate.touches(message.type, about)
      if (touched !== 'allowed') return this.#forbid(message, gate, touched, about)
    }
    if (type.resource !== undefined) {
      const resource = type.resource(decoded.value)
      const touched = gate.touches(message.type, resource)
      if (touched !== 'allowed') return this.#forbid(message, gate, touched, resource)
    }
    return new Input(message, decoded.value, from, this.#signals)
  }

  /** A codec must not throw, but that of a program may, and the peer chooses what it gets. */
  #decode(type: MessageType, payload: Uint8Array, from: AgentId): Result<unknown> {
    try {
      return type.decode(withoutTextMark(this.#parts.types, type.name, payload))
    } catch (error) {
      this.#parts.log.record(containedFault('codec', error, from))
      return err('codec_threw')
    }
  }

  dispatchStream(stream: SessionStream, from: AgentId, gate: Gate): void {
    const handler = this.#streamHandlers.get(stream.type)
    if (
      this.defer?.(`stream ${stream.type}`, handler !== undefined, () =>
        this.dispatchStream(stream, from, gate),
      )
    )
      return
    const code = this.#refusalOf(stream, from, gate)
    if (handler === undefined || code !== undefined) {
      this.counts.refused += 1
      refuseStream(stream, code ?? 'FABRIC_NO_HANDLER')
      return
    }
    const isAwaited = !sessionCarriers.includes(stream.type)
    if (isAwaited) this.#running.begin()
    this.#running.hold(from, messagesOfStream, 0)
    const drain = this.#runs.drainOf(stream.type)
    drain?.begin()
    Promise.resolve()
      .then(() => stream.serve(() => handler(stream, from)))
      .catch((error: unknown) => {
        if (error instanceof Refusal) return refuseStream(stream, 'FABRIC_HANDLER_REFUSED')
        // A peer that cancels its stream has not found a fault.
        if (!(stream.isCancelledByPeer && isStreamReset(error)))
          this.#runs.failed(stream.type, from, error)
        refuseStream(stream, 'FABRIC_HANDLER_FAILED')
      })
      .finally(() => {
        this.#running.hold(from, -messagesOfStream, 0)
        if (isAwaited) this.#running.end()
        drain?.end()
      })
  }

  /** Resolves when no handler is running. */
  idle(): Promise<void> {
    return this.#running.idle()
  }

  /** Ends all readers. */
  close(): void {
    for (const queue of this.#readers.values()) queue.close()
    this.#readers.clear()
  }

  #deliver(message: Deliverable, received: Input): void {
    const handler = this.#handlers.get(message.type) ?? this.#pieceHandlers.get(message.type)
    if (handler !== undefined) {
      this.#runs.run(handler, message, received)
      return
    }
    if (
      message.kind === 'message' &&
      this.#readers.get(message.type)?.push({ received, message }) === true
    ) {
      this.counts.handled += 1
      return
    }
    const isReserved = this.#readers.has(message.type) || isPieceType(message.type)
    if (this.#lastHandler !== undefined && !isReserved) {
      this.#runs.run(this.#lastHandler, message, received)
      return
    }
    this.#leaveUnhandled(message)
  }

  #leaveUnhandled(message: Deliverable): void {
    this.#runs.unhandled(message, false)
    message.release()
  }

  #refuse(message: Deliverable, code: FailureCode, text?: string): undefined {
    this.counts.refused += 1
    answerFailure(message, code, text)
    message.release()
  }

  #forbid(
    message: Deliverable,
    gate: DispatchGate,
    verdict: Exclude<Verdict, 'allowed'>,
    resource?: string,
  ): undefined {
    const code = failureOfVerdict[verdict]
    const isOfRoles = verdict === 'forbidden' || verdict === 'incapable'
    const hint = isOfRoles ? gate.missingRole?.('sends', message.type, resource) : undefined
    return this.#refuse(message, code, hint && `${failureTexts[code]}; at that agent, ${hint}`)
  }

  #refuseInvalid(message: Deliverable, fault: string, from: AgentId): undefined {
    const detail = `${message.type}: ${fault}`
    this.#parts.log.record({ kind: 'payload-invalid', severity: 'warning', agent: from, detail })
    return this.#refuse(message, 'FABRIC_PAYLOAD')
  }

  #requireFree(type: string): void {
    if (this.#handlers.has(type) || this.#readers.has(type)) throw exists(type, this.#parts.types)
    if (this.#handlers.size + this.#readers.size >= handledTypesMax) throw full()
  }

  #refusalOf(stream: SessionStream, from: AgentId, gate: Gate): FailureCode | undefined {
    const verdict = gate.incoming(stream.type, 0)
    if (verdict !== 'allowed') return failureOfVerdict[verdict]
    if (this.isDraining(stream.type) && from !== this.#parts.self) return 'FABRIC_NO_HANDLER'
    if (this.#running.isBusyWith(from)) return 'FABRIC_RATE_LIMITED'
    return this.#isShed('normal', from) ? 'FABRIC_OVERLOADED' : undefined
  }

  /** While memory is very short, a peer has to wait for its handlers much earlier. */
  #isShed(priority: Priority, from: AgentId): boolean {
    return this.#parts.shedding.refusesIncoming(priority, () =>
      this.#running.isBusyWith(from, shortShare),
    )
  }
}

function exists(type: string, types: MessageTypes): FabricError {
  const message = isFeatureType(types, type)
    ? featureTypeProblem(type)
    : `"${type}" has a handler already; dispose that handler first`
  return new FabricError('FABRIC_HANDLER_EXISTS', message, { kind: 'usage' })
}

function full(): FabricError {
  const message = `at most ${handledTypesMax} types can have handlers; dispose one first`
  return new FabricError('FABRIC_TYPES_FULL', message, { kind: 'usage' })
}
