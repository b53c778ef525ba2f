// Sends the values of a handler that is a generator. It is advanced only while the caller has room,
// and its `finally` runs however the answer ends.

import { type Clock, isBytes, sleep, type Timer } from '@myelin/base'
import { FabricError } from '@myelin/connections'
import type { IncomingMessage, ServedRequest } from '@myelin/session'
import type { MessageTypes } from '@myelin/wire'
import { generatorTurnMsMax } from '../limits.ts'
import { type Deliverable, encodeAnswer, replyError } from './deliverable.ts'

type Values = AsyncIterable<unknown> | Generator<unknown>

/**
 * Any async iterable can answer a request. The result of other handlers is ignored, except for a
 * generator, whose work has not begun yet.
 */
export function isStreamOfValues(
  result: unknown,
  { kind }: { readonly kind: string },
): result is Values {
  if (typeof result !== 'object' || result === null || isBytes(result)) return false
  const tag = (result as { [Symbol.toStringTag]?: unknown })[Symbol.toStringTag]
  const isGenerator = tag === 'AsyncGenerator' || tag === 'Generator'
  return isGenerator || (kind === 'request' && Symbol.asyncIterator in result)
}

/** Resolves when all values are sent, or dropped if the message is no request. */
export async function sendValues(
  values: Values,
  message: Deliverable,
  signal: AbortSignal,
  { clock, types }: { readonly clock: Clock; readonly types: MessageTypes },
): Promise<void> {
  const iterator = Symbol.asyncIterator in values ? values[Symbol.asyncIterator]() : values
  // Only a session carries a streamed answer.
  const request = message.served?.isStreamed ? (message as IncomingMessage) : undefined
  const served = request?.served
  const turn = new Turn(clock)
  let leaving: Promise<unknown> | undefined
  // A source that waits for its next value learns at once. A generator ends at its next `yield`.
  const leave = () => {
    served?.wake()
    leaving ??= (async () => await iterator.return?.(undefined))()
    leaving.catch(() => {})
  }
  signal.addEventListener('abort', leave)
  try {
    if (message.kind === 'request' && request === undefined)
      throw new FabricError('FABRIC_ANSWER_STREAMED', 'the handler streams its answer')
    for (;;) {
      while (mustWait(served, signal)) await served?.changed()
      const next = await iterator.next()
      if (next.done) break
      // Other answers may have filled the session in the meantime.
      while (mustWait(served, signal)) await served?.changed()
      if (request !== undefined) sendPart(request, types, next.value)
      if (turn.isLong()) await sleep(clock, 0)
    }
    // The end may be the result of the signal, so it does not show that the answer is complete.
    signal.throwIfAborted()
    request?.endParts()
  } catch (error) {
    leave()
    await leaving
    throw error
  } finally {
    signal.removeEventListener('abort', leave)
  }
}

function mustWait(served: ServedRequest | undefined, signal: AbortSignal): boolean {
  signal.throwIfAborted()
  if (served?.isCancelled) throw served.reason()
  return served?.isHeldUp === true
}

function sendPart(request: IncomingMessage, types: MessageTypes, value: unknown): void {
  const { type, bytes } = encodeAnswer(types, request.type, value)
  try {
    request.replyPart(bytes, type)
  } catch (error) {
    throw replyError(error, bytes)
  }
}

/** A generator that computes without a pause would keep its values from leaving, and hear no cancellation. */
class Turn {
  readonly #clock: Clock
  #timer: Timer | undefined
  #beganMs = 0

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Whether the event loop has been kept waiting. */
  isLong(): boolean {
    const nowMs = this.#clock.monotonicMs()
    if (this.#timer !== undefined) return nowMs - this.#beganMs > generatorTurnMsMax
    this.#beganMs = nowMs
    this.#timer = this.#clock.setTimer(0, () => {
      this.#timer = undefined
    })
    return false
  }
}
