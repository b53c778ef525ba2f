// Runs the handlers of an attached program, and tells the agent how each has ended.

import { type Logger, readReason } from '@myelin/base'
import { exceptionFields } from '@myelin/base/exceptions'
import { systemClock as clock } from '@myelin/base/system'
import {
  encodeAnswer,
  FabricError,
  HandlerSignals,
  isStreamOfValues,
  Refusal,
} from '@myelin/fabric'
import type { Drain } from '@myelin/mail/reading'
import type { MessageTypes } from '@myelin/wire'
import { type DoorFrame, frameHeadBytes, op, streamedFlag } from '../protocol/door-frame.ts'
import type { AttachedHandler } from './attached-agent.ts'
import { type DoorLink, errorOf } from './door-link.ts'
import { receivedOf } from './received.ts'

/** The sender gets these errors of a handler with their own codes. */
const passedOn = ['FABRIC_ANSWER_STREAMED', 'FABRIC_NO_HANDLER']

interface Run {
  readonly link: DoorLink
  readonly frame: DoorFrame
  readonly signal: AbortSignal
  /** What the caller of a streamed answer has room for. */
  creditBytes: number
  wake?: () => void
}

export class AttachedHandlers {
  readonly #types: MessageTypes
  readonly #logger: Logger
  readonly #drain: Drain
  readonly #signals: HandlerSignals

  constructor(types: MessageTypes, logger: Logger, drain: Drain) {
    this.#types = types
    this.#logger = logger
    this.#drain = drain
    this.#signals = new HandlerSignals(clock, drain)
  }

  take(link: DoorLink, frame: DoorFrame, handler: AttachedHandler<unknown>): void {
    const stop = new AbortController()
    this.add(this.#run(link, frame, handler, stop), stop, (frame.flags & streamedFlag) !== 0)
  }

  /** Lets the drain wait for a handler. The promise must not reject. */
  add(running: Promise<void>, stop = new AbortController(), isStreamed = false): void {
    const stops = this.#signals.running(isStreamed).add(stop)
    this.#drain.begin()
    void running.then(() => {
      stops.delete(stop)
      this.#drain.end()
    })
  }

  /** Never rejects. */
  async #run(
    link: DoorLink,
    frame: DoorFrame,
    handler: AttachedHandler<unknown>,
    stop: AbortController,
  ): Promise<void> {
    const { number: id, type, peer } = frame
    const { signal } = stop
    const { timeoutMs = Infinity, credit = 0 } = JSON.parse(frame.options || '{}')
    const run: Run = { link, frame, signal, creditBytes: credit }
    const isAwaited = id !== 0
    const isStreamed = (frame.flags & streamedFlag) !== 0
    const take = (told: DoorFrame): void => {
      if (told.op === op.cancel) stop.abort(errorOf(told))
      else run.creditBytes += told.number
      run.wake?.()
    }
    using _ = isAwaited ? link.expect(id, { take, lose: (why) => stop.abort(why) }) : undefined
    // The agent itself limits the messages whose sender waits.
    if (isAwaited) link.credit(frame)
    try {
      const message = receivedOf(this.#types, frame)
      const deadlineMs = clock.wallMs() + timeoutMs
      const result = await handler({ ...message, isAwaited, signal, deadlineMs, isStreamed })
      if (isStreamOfValues(result, message)) await this.#stream(result, run)
      else if (frame.op === op.request && result !== undefined)
        link.write({ op: op.answer, id, ...this.#encode(type, result) })
      else if (isAwaited) link.write({ op: op.answer, id })
    } catch (error) {
      const isPassedOn = error instanceof FabricError && passedOn.includes(error.code)
      const code = error instanceof Refusal ? 'FABRIC_HANDLER_REFUSED' : isPassedOn && error.code
      if (!code && !signal.aborted)
        this.#logger.log('error', 'handler-failed', { type, from: peer, ...exceptionFields(error) })
      const message = code
        ? (error as Error).message
        : 'the handler of an attached program has thrown'
      link.fail(id, {
        code: code || 'PROGRAM',
        message,
        kind: 'fatal',
        ...readReason(error instanceof Refusal && error),
      })
    } finally {
      if (!isAwaited) link.credit(frame)
    }
  }

  /** The values of a generator that handles a message or mail are dropped. */
  async #stream(values: AsyncIterable<unknown> | Iterable<unknown>, run: Run): Promise<void> {
    const { link, frame, signal } = run
    const id = frame.number
    const isRequest = frame.op === op.request
    if (isRequest && (frame.flags & streamedFlag) === 0)
      throw new FabricError('FABRIC_ANSWER_STREAMED', 'the handler streams its answer')
    signal.addEventListener('abort', () => run.wake?.())
    for await (const value of values) {
      if (!isRequest) continue
      signal.throwIfAborted()
      const part = { op: op.part, id, ...this.#encode(frame.type, value) }
      link.write(part)
      run.creditBytes -= frameHeadBytes(part) + part.payload.length
      while (run.creditBytes <= 0 && !signal.aborted)
        await new Promise<void>((resolve) => (run.wake = resolve))
      signal.throwIfAborted()
    }
    // A generator that returns because it was aborted has not given its whole answer.
    if (isRequest) signal.throwIfAborted()
    if (id !== 0) link.write({ op: isRequest ? op.end : op.answer, id })
  }

  #encode(requestType: string, value: unknown): { type: string; payload: Uint8Array } {
    const { type, bytes } = encodeAnswer(this.#types, requestType, value)
    return { type, payload: bytes }
  }
}
