// The byte streams of an attached program. Each is a `SessionStream` that mirrors the one at the agent.

import { emptyBytes, type Logger } from '@myelin/base'
import { exceptionFields } from '@myelin/base/exceptions'
import { Refusal } from '@myelin/fabric'
import { isStreamReset, refuseStream, withReasons } from '@myelin/fabric/lone-session'
import type { AgentId } from '@myelin/identity'
import { relayedStream, SessionError, type SessionStream } from '@myelin/session'
import {
  type DoorFrame,
  type FrameParts,
  headBytes,
  op,
  type StreamState,
} from '../protocol/door-frame.ts'
import { doorBatchBytesMax, doorCreditBytes } from '../protocol/limits.ts'
import { type DoorLink, errorOf } from './door-link.ts'

export type StreamHandler = (stream: SessionStream, from: AgentId) => unknown

/** Resolves when the agent has opened the stream. */
export async function openStream(
  link: DoorLink,
  frame: FrameParts & { readonly type: string },
  signal: AbortSignal | undefined,
): Promise<SessionStream> {
  signal?.throwIfAborted()
  const stop = new AbortController()
  const abort = (): void => stop.abort(signal?.reason)
  const mirror = new Mirror(link, { type: frame.type, isOpener: true, close: () => stop.abort() })
  signal?.addEventListener('abort', abort)
  try {
    const { id, ended } = await link.open(frame, { signal: stop.signal, take: mirror.take })
    mirror.id = id
    ended.catch(mirror.lose)
    return withReasons(mirror.stream)
  } finally {
    signal?.removeEventListener('abort', abort)
  }
}

/** Runs the handler of a stream that a peer has opened. Never rejects. */
export async function serveStream(
  link: DoorLink,
  { id, type, peer }: DoorFrame,
  { handler, logger }: { readonly handler: StreamHandler; readonly logger: Logger },
): Promise<void> {
  const close = (): void => {
    entry[Symbol.dispose]()
    link.write({ op: op.close, id })
  }
  const mirror = new Mirror(link, { type, isOpener: false, close })
  const entry = link.expect(id, mirror)
  const { stream } = mirror
  mirror.id = id
  try {
    await stream.serve(() => handler(stream, peer as AgentId))
  } catch (error) {
    const isRefusal = error instanceof Refusal
    // A peer that cancels its stream has not found a fault.
    if (!isRefusal && !(stream.isCancelledByPeer && isStreamReset(error)))
      logger.log('error', 'handler-failed', { type, from: peer, ...exceptionFields(error) })
    refuseStream(stream, isRefusal ? 'FABRIC_HANDLER_REFUSED' : 'FABRIC_HANDLER_FAILED')
  }
  mirror.report('handled')
}

class Mirror {
  readonly stream: SessionStream
  id = 0
  readonly #link: DoorLink
  readonly #close: () => void
  /** Resolves when the agent has all that it will get. */
  readonly #passed = Promise.withResolvers<void>()
  #creditBytes = doorCreditBytes
  #isFlushDue = false
  #isEndSent = false
  #isExpected: boolean

  constructor(link: DoorLink, terms: { type: string; isOpener: boolean; close(): void }) {
    this.#link = link
    this.#close = terms.close
    this.#isExpected = terms.isOpener
    const relay = {
      ready: () => {
        if (this.stream.isFinishing) link.hold(this.#passed.promise)
        this.#flushSoon()
      },
      taken: (_: unknown, bytes: number) => link.credit({ id: this.id, bytes: bytes + headBytes }),
      sendReset: (_: unknown, code: number) => {
        this.#passed.resolve()
        this.report('reset', code)
      },
      sendStop: (_: unknown, code: number) => this.report('stop', code),
      // The refusal of a handler may follow in the same turn.
      finished: () => queueMicrotask(terms.close),
      expected: () => {
        if (!this.#isExpected) this.report('expect')
        this.#isExpected = true
      },
    }
    this.stream = relayedStream(relay, terms.type, terms.isOpener)
  }

  readonly take = (frame: DoorFrame): void => {
    const { stream } = this
    this.id = frame.id
    if (frame.op === op.data) stream.receive(plainBytes(frame.payload), false)
    else if (frame.op === op.end) stream.receive(emptyBytes, true)
    else if (frame.op === op.state) this.#apply(frame.type as StreamState, frame.number)
    else if (frame.op === op.credit) {
      this.#creditBytes += frame.number
      this.#flush()
    } else if (frame.op === op.fail) {
      this.lose(errorOf(frame))
      this.#close()
    }
  }

  readonly lose = (cause: unknown): void => {
    const message = `the stream has ended with the connection to its agent: ${Object(cause).message}`
    this.#passed.resolve()
    this.stream.fail(
      cause instanceof SessionError
        ? cause
        : new SessionError('SESSION_LOST', message, { kind: 'recoverable', cause }),
    )
  }

  report(state: StreamState, number = 0): void {
    this.#link.write({ op: op.state, id: this.id, type: state, number })
  }

  #apply(state: StreamState, code: number): void {
    if (state === 'reset') this.stream.resetByPeer(code)
    else if (state === 'answered') this.stream.answered()
    else if (state === 'sent') this.stream.finSent()
    else this.stream.stoppedByPeer(code, state === 'lost')
  }

  /** The writes of one turn leave together. */
  #flushSoon(): void {
    if (this.#isFlushDue) return
    this.#isFlushDue = true
    queueMicrotask(() => {
      this.#isFlushDue = false
      this.#flush()
    })
  }

  #flush(): void {
    const { stream, id } = this
    while (stream.queuedBytes > 0 && this.#creditBytes > 0) {
      const payload = new Uint8Array(Math.min(stream.queuedBytes, doorBatchBytesMax))
      stream.takeOutput(payload, 0, payload.length)
      this.#creditBytes -= headBytes + payload.length
      this.#link.write({ op: op.data, id, payload })
    }
    if (stream.queuedBytes > 0 || !stream.isFinishing || this.#isEndSent) return
    this.#isEndSent = true
    this.#link.write({ op: op.end, id })
    this.#passed.resolve()
  }
}

/** A session gives no `Buffer`, whose `slice` and `toString` work differently. */
function plainBytes({ buffer, byteOffset, length }: Buffer): Uint8Array {
  return new Uint8Array(buffer, byteOffset, length)
}
