// Brings a message from its session to the program's handler: it asks the guard, decodes the
// payload, calls the handler or reader and sends the answer. A failure concerns one message only,
// and its flow-control credit is always returned.

import { AsyncQueue, describeError, emptyBytes, err, type Logger, type Result } from '@myelin/base'
import { containedFault, type Gate, type SecurityLog } from '@myelin/guard'
import type { AgentId } from '@myelin/identity'
import type { Priority, SessionStream } from '@myelin/session'
import type { MessageType, MessageTypes } from '@myelin/wire'
import {
  FabricError,
  type FailureCode,
  failureNumbers,
  failureOfVerdict,
  Refusal,
} from '../errors.ts'
import { handledTypesMax, readerQueueMax } from '../limits.ts'
import { answerFailure, type Deliverable, notStartedText, reply } from './deliverable.ts'
import { type Handler, type Received, TypedReply } from './message.ts'
import { type HeldMax, RunningHandlers } from './running-handlers.ts'
import type { Shedding } from './shedding.ts'

/** Stands for all types that have neither a handler nor a reader of their own. */
const anyType = '*'

/** The part of the limits for running handlers that is left while memory is very short. */
const shortShare = 1 / 16

/** A stream counts as this many messages, because of its unread bytes. */
const messagesOfStream = 64

export interface DispatcherParts {
  readonly types: MessageTypes
  readonly log: SecurityLog
  readonly logger: Logger
  /**
   * Limits for all running handlers of one peer together: as much as one session can start. A peer
   * gets no more by opening another session while the handlers of the last one still run.
   */
  readonly held: HeldMax
  readonly shedding: Pick<Shedding, 'refusesIncoming'>
}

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
  /** Requests that were handled, but whose peer reads too slowly to take the answer. */
  unanswered: number
}

type StreamHandler = (stream: SessionStream, from: AgentId) => unknown

interface Delivery {
  readonly received: Received
  readonly message: Deliverable
}

export class Dispatcher {
  readonly counts: DispatchCounts = {
    handled: 0,
    unhandled: 0,
    refused: 0,
    failed: 0,
    unanswered: 0,
  }
  readonly #parts: DispatcherParts
  readonly #handlers = new Map<string, Handler<unknown>>()
  /**
   * Gets messages that have no other handler. Mail is excluded: it waits for a handler of its type.
   */
  #lastHandler: Handler<unknown> | undefined
  readonly #streamHandlers = new Map<string, StreamHandler>()
  readonly #readers = new Map<string, AsyncQueue<Delivery>>()
  readonly #running: RunningHandlers

  constructor(parts: DispatcherParts) {
    this.#parts = parts
    this.#running = new RunningHandlers(parts.held)
  }

  handle(type: string, handler: Handler<unknown>): Disposable {
    if (type === anyType) return this.#handleLast(handler)
    this.#requireFree(type)
    this.#handlers.set(type, handler)
    return { [Symbol.dispose]: () => void this.#handlers.delete(type) }
  }

  #handleLast(handler: Handler<unknown>): Disposable {
    if (this.#lastHandler !== undefined) throw exists(anyType)
    this.#lastHandler = handler
    return {
      [Symbol.dispose]: () => {
        if (this.#lastHandler === handler) this.#lastHandler = undefined
      },
    }
  }

  handleStream(type: string, handler: StreamHandler): Disposable {
    if (this.#streamHandlers.has(type)) throw exists(type)
    if (this.#streamHandlers.size >= handledTypesMax) throw full()
    this.#streamHandlers.set(type, handler)
    return { [Symbol.dispose]: () => void this.#streamHandlers.delete(type) }
  }

  read(type: string): AsyncIterableIterator<Received> {
    this.#requireFree(type)
    let isLeft = false
    const queue = new AsyncQueue<Delivery>(readerQueueMax, ({ message }) => {
      if (isLeft) answerFailure(message, 'FABRIC_NO_HANDLER')
      message.release()
    })
    this.#readers.set(type, queue)
    const leave = async (): Promise<IteratorResult<Received>> => {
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
    return this.#handlers.has(type) || this.#readers.has(type)
  }

  /** Handles a message of a session. */
  dispatch(message: Deliverable, from: AgentId, gate: Pick<Gate, 'incoming' | 'touches'>): void {
    const received = this.#read(message, from, gate)
    if (received !== undefined) this.#deliver(message, received)
  }

  /** Does the same for a message about a resource that has a handler of its own. */
  dispatchTo(
    handler: Handler<unknown>,
    message: Deliverable,
    { from, gate, about }: { from: AgentId; gate: Gate; about: string },
  ): void {
    const received = this.#read(message, from, gate, about)
    if (received !== undefined) this.#run(handler, message, received)
  }

  /** Returns the decoded message, or undefined if it was refused; the sender is then told so. */
  #read(
    message: Deliverable,
    from: AgentId,
    gate: Pick<Gate, 'incoming' | 'touches'>,
    about?: string,
  ): Received | undefined {
    const verdict = gate.incoming(message.type, message.payload.length)
    if (message.isBounded !== true && this.#running.isBusyWith(from)) {
      this.#parts.log.record({ kind: 'handlers-busy', severity: 'warning', agent: from })
      return this.#refuse(message, 'FABRIC_RATE_LIMITED')
    }
    if (verdict !== 'allowed') return this.#refuse(message, failureOfVerdict[verdict])
    if (message.isBounded !== true && this.#isShed(message.priority, from))
      return this.#refuse(message, 'FABRIC_OVERLOADED')
    const type = this.#parts.types.get(message.type)
    if (type === undefined) {
      const detail = message.type
      this.#parts.log.record({ kind: 'type-unknown', severity: 'warning', agent: from, detail })
      return this.#refuse(message, 'FABRIC_TYPE_UNKNOWN')
    }
    const decoded = this.#decode(type, message.payload, from)
    if (!decoded.ok) {
      const detail = `${message.type}: ${decoded.fault}`
      this.#parts.log.record({ kind: 'payload-invalid', severity: 'warning', agent: from, detail })
      return this.#refuse(message, 'FABRIC_PAYLOAD')
    }
    if (about !== undefined) {
      const touched = gate.touches(message.type, about)
      if (touched !== 'allowed') return this.#refuse(message, failureOfVerdict[touched])
    }
    if (type.resource !== undefined) {
      const touched = gate.touches(message.type, type.resource(decoded.value))
      if (touched !== 'allowed') return this.#refuse(message, failureOfVerdict[touched])
    }
    const { type: name, kind, timestampMs, priority } = message
    const isAwaited = kind === 'request' || message.isAcknowledged === true
    return { type: name, payload: decoded.value, from, kind, timestampMs, priority, isAwaited }
  }

  /** A codec must not throw, but that of a program may, and the peer chooses what it gets. */
  #decode(type: MessageType, payload: Uint8Array, from: AgentId): Result<unknown> {
    try {
      return type.decode(payload)
    } catch (error) {
      this.#parts.log.record(containedFault('codec', error, from))
      return err('codec_threw')
    }
  }

  dispatchStream(stream: SessionStream, from: AgentId, gate: Gate): void {
    const handler = this.#streamHandlers.get(stream.type)
    const code = this.#refusalOf(stream, from, gate)
    if (handler === undefined || code !== undefined) {
      this.counts.refused += 1
      const number = failureNumbers[code ?? 'FABRIC_NO_HANDLER']
      stream.reset(number)
      stream.stop(number)
      return
    }
    this.#running.begin()
    this.#running.hold(from, messagesOfStream, 0)
    Promise.resolve()
      .then(() => handler(stream, from))
      .catch((error: unknown) => {
        this.#failed(stream.type, from, error)
        stream.reset(failureNumbers.FABRIC_HANDLER_FAILED)
      })
      .finally(() => {
        this.#running.hold(from, -messagesOfStream, 0)
        this.#running.end()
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

  #deliver(message: Deliverable, received: Received): void {
    const handler = this.#handlers.get(message.type)
    if (handler !== undefined) {
      this.#run(handler, message, received)
      return
    }
    if (
      message.kind === 'message' &&
      this.#readers.get(message.type)?.push({ received, message }) === true
    ) {
      this.counts.handled += 1
      return
    }
    if (this.#lastHandler !== undefined && !this.#readers.has(message.type)) {
      this.#run(this.#lastHandler, message, received)
      return
    }
    this.#unhandled(message, notStartedText)
    message.release()
  }

  #unhandled(message: Deliverable, text?: string): void {
    this.counts.unhandled += 1
    answerFailure(message, 'FABRIC_NO_HANDLER', text)
  }

  #run(handler: Handler<unknown>, message: Deliverable, received: Received): void {
    this.#running.begin()
    let result: unknown
    try {
      result = handler(received)
    } catch (error) {
      // Only a handler that declines at once has certainly done nothing.
      this.#settle(message, received, error, notStartedText)
      return
    }
    if (result instanceof Promise) {
      const { from } = received
      const { length } = message.payload
      this.#running.hold(from, 1, length)
      result.then(
        (value) => {
          this.#running.hold(from, -1, -length)
          this.#finish(message, received, value)
        },
        (error) => {
          this.#running.hold(from, -1, -length)
          this.#settle(message, received, error)
        },
      )
    } else this.#finish(message, received, result)
  }

  #finish(message: Deliverable, received: Received, result: unknown): void {
    try {
      if (message.kind === 'request') this.#answer(message, result)
    } catch (error) {
      this.#settle(message, received, error)
      return
    }
    this.counts.handled += 1
    message.release()
    this.#running.end()
  }

  #settle(message: Deliverable, received: Received, error: unknown, text?: string): void {
    if (error instanceof Refusal) answerFailure(message, 'FABRIC_HANDLER_REFUSED', error.message)
    // The handler of `*` has left the message unhandled.
    else if (error instanceof FabricError && error.code === 'FABRIC_NO_HANDLER')
      this.#unhandled(message, text)
    else {
      this.#failed(message.type, received.from, error)
      answerFailure(message, 'FABRIC_HANDLER_FAILED')
    }
    message.release()
    this.#running.end()
  }

  #answer(message: Deliverable, result: unknown): void {
    const isTyped = result instanceof TypedReply
    const name = isTyped ? result.type : message.type
    const payload = isTyped ? result.payload : result
    const type = this.#parts.types.get(name)
    if (type === undefined)
      throw new FabricError('FABRIC_TYPE_UNKNOWN', `the answer's type "${name}" is not registered`)
    // A handler that returns nothing confirms the request: the answer is an empty payload of the
    // neutral type.
    const bytes = payload === undefined ? emptyBytes : type.encode(payload)
    // This is checked first, because an error with its stack trace and log line is expensive, and a
    // peer that reads no answers decides how often it happens.
    if (message.canReply?.(bytes.length) === false) this.counts.unanswered += 1
    else reply(message, bytes, payload === undefined ? 'data' : name)
  }

  #refuse(message: Deliverable, code: FailureCode): undefined {
    this.counts.refused += 1
    answerFailure(message, code)
    message.release()
  }

  #failed(type: string, from: AgentId, error: unknown): void {
    this.counts.failed += 1
    this.#parts.logger.log('error', 'handler-failed', { type, from, reason: describeError(error) })
  }

  #requireFree(type: string): void {
    if (this.#handlers.has(type) || this.#readers.has(type)) throw exists(type)
    if (this.#handlers.size + this.#readers.size >= handledTypesMax) throw full()
  }

  #refusalOf(stream: SessionStream, from: AgentId, gate: Gate): FailureCode | undefined {
    const verdict = gate.incoming(stream.type, 0)
    if (verdict !== 'allowed') return failureOfVerdict[verdict]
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

function exists(type: string): FabricError {
  return new FabricError(
    'FABRIC_HANDLER_EXISTS',
    `"${type}" has a handler already; dispose that handler first`,
    { kind: 'usage' },
  )
}

function full(): FabricError {
  const message = `at most ${handledTypesMax} types can have handlers; dispose one first`
  return new FabricError('FABRIC_TYPES_FULL', message, { kind: 'usage' })
}
