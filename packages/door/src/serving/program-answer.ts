// A request on a channel with `isCancellable`: the program learns its deadline and its cancellation,
// and may answer with parts. The handler counts as running until the program has ended the request.

import { AsyncQueue } from '@myelin/base'
import { systemClock as clock } from '@myelin/base/system'
import { FabricError } from '@myelin/fabric'
import { describeFault, misuse } from '../protocol/door-faults.ts'
import { type DoorFrame, type FrameParts, json, op, streamedFlag } from '../protocol/door-frame.ts'
import { doorPartsCreditBytes } from '../protocol/limits.ts'
import type { Inflow } from './inflow.ts'
import type { ArrivedMessage } from './permitted.ts'
import { optionsFor } from './permitted.ts'
import type { ProgramParts } from './program-parts.ts'
import { resultOf } from './questions.ts'

/** Resolves with the result of a handler: one value, or an iterable of them. */
export async function askCancellably(
  frame: FrameParts,
  message: ArrivedMessage,
  inflow: Inflow,
  parts: ProgramParts,
): Promise<unknown> {
  const number = parts.questions.nextNumber()
  const answer = new ProgramAnswer(number, message, parts)
  const { input } = message
  const flags = input.isStreamed ? streamedFlag : 0
  // The frame may wait for credit, and tells the time that is left when it is written.
  const write = () => {
    const leftMs = Math.max(1, input.deadlineMs - clock.wallMs())
    const timeoutMs = leftMs === Infinity ? undefined : leftMs
    const credit = input.isStreamed ? doorPartsCreditBytes : undefined
    answer.begin()
    return {
      ...frame,
      flags,
      number,
      options: optionsFor(message, parts.isExact, { timeoutMs, credit }),
    }
  }
  const waiting = inflow.deliver(write, message)
  if (waiting !== undefined) await waiting
  return await answer.result()
}

class ProgramAnswer implements AsyncIterableIterator<unknown> {
  readonly #id: number
  readonly #message: ArrivedMessage
  readonly #parts: ProgramParts
  /** The credit limits their number. */
  readonly #frames = new AsyncQueue<DoorFrame>(doorPartsCreditBytes)
  readonly #ended = Promise.withResolvers<void>()
  #first: DoorFrame | undefined
  /** Whether the program has ended the request, or has been told to. */
  #isOver = false
  #credit = doorPartsCreditBytes
  #takenBytes = 0

  constructor(id: number, message: ArrivedMessage, parts: ProgramParts) {
    this.#id = id
    this.#message = message
    this.#parts = parts
  }

  begin(): void {
    this.#parts.questions.expect(this.#id, {
      resolve: (frame) => this.#take(frame),
      reject: (reason) => this.#end(reason),
      takesParts: true,
    })
  }

  async result(): Promise<unknown> {
    const { signal } = this.#message.input
    if (signal.aborted) this.#cancel(signal.reason)
    else signal.addEventListener('abort', () => this.#cancel(signal.reason))
    const { value: first } = await this.#frames.next()
    if (first.op === op.answer || first.op === op.fail) return this.#resultOf(first)
    this.#first = first
    return this
  }

  async next(): Promise<IteratorResult<unknown>> {
    // Once a value has left, it is not true that there was no handler.
    const frame = this.#first ?? (await this.#frames.next().catch(goneMidway)).value
    this.#first = undefined
    if (frame === undefined || frame.op === op.end) return { done: true, value: undefined }
    try {
      if (frame.op !== op.part) return { done: false, value: this.#resultOf(frame) }
      this.#returnCredit(frame.bytes)
      const type = frame.type || this.#message.type
      return { done: false, value: this.#message.reply({ type, payload: frame.payload }) }
    } catch (error) {
      this.#cancel(error)
      throw error
    }
  }

  async return(): Promise<IteratorResult<unknown>> {
    this.#cancel(new FabricError('FABRIC_HANDLER_FAILED', 'the caller cannot take this part'))
    await this.#frames.return()
    await this.#ended.promise
    return { done: true, value: undefined }
  }

  [Symbol.asyncIterator](): this {
    return this
  }

  #resultOf(frame: DoorFrame): unknown {
    // A program that stops because the agent closes has not failed.
    if (frame.op === op.fail) this.#message.input.signal.throwIfAborted()
    return resultOf(frame, this.#message, this.#parts.isExact)
  }

  #take(frame: DoorFrame): void {
    if (frame.op === op.part) {
      if (this.#credit <= 0) throw misuse('the program sent more parts than its credit allows')
      this.#credit -= frame.bytes
    }
    this.#frames.push(frame)
    if (frame.op !== op.part) this.#end()
  }

  #returnCredit(bytes: number): void {
    this.#takenBytes += bytes
    if (this.#isOver || this.#takenBytes < doorPartsCreditBytes / 4) return
    this.#parts.write({ op: op.credit, id: this.#id, number: this.#takenBytes })
    this.#credit += this.#takenBytes
    this.#takenBytes = 0
  }

  #cancel(reason: unknown): void {
    if (this.#isOver) return
    this.#isOver = true
    this.#parts.write({ op: op.cancel, id: this.#id, ...json(describeFault(reason)) })
  }

  #end(failure?: Error): void {
    this.#isOver = true
    this.#parts.questions.forget(this.#id)
    this.#frames.close(failure)
    this.#ended.resolve()
  }
}

function goneMidway(): never {
  throw new Error('the program has gone in the middle of its answer')
}
