// One connection to the door, from the side of the program (spec/sdk-protocol.md). It never
// repeats a frame: what is in flight when the connection ends fails with `NODE_DOOR_CLOSED`.

import { type ErrorKind, MyelinError, type Timer } from '@myelin/base'
import { systemClock as clock } from '@myelin/base/system'
import { FabricError } from '@myelin/fabric'
import { NodeError, reasonOfFault } from '@myelin/feature'
import { SessionError } from '@myelin/session'
import type { ByteStream } from '@myelin/transport'
import { type DoorFault, misuse, readFault } from '../protocol/door-faults.ts'
import {
  agentNumberMin,
  type DoorFrame,
  encodeFrame,
  type FrameParts,
  FrameReader,
  json,
  op,
} from '../protocol/door-frame.ts'
import {
  doorFrameBytesMax,
  doorPartsCreditBytes,
  doorVersion,
  doorWindowBytes,
  frameTextBytesMax,
} from '../protocol/limits.ts'

/** Silence is counted in looks, so that a pause of this process is not taken for one of the agent. */
const silence = { lookMs: 10_000, looksMax: 3 }

/** The other operations end by `close`. */
const cancellable: ReadonlySet<number> = new Set([op.request, op.message, op.publish])

/** What gets the frames of one number. */
interface Entry {
  take(frame: DoorFrame): void
  /** Called when the connection ends. */
  lose(reason: Error): void
  owedBytes?: number
}

interface Operation {
  readonly signal?: AbortSignal | undefined
  /** Gets the frames that are no answer. */
  readonly take?: (frame: DoorFrame) => void
}

/** `ended` resolves when the agent closes the channel, and rejects at any other end. */
export interface DoorChannel {
  readonly id: number
  readonly ended: Promise<void>
}

export class DoorLink {
  readonly ended: Promise<void>
  readonly #stream: ByteStream
  readonly #entries = new Map<number, Entry>()
  /** Operations that wait for the window, in their order. */
  readonly #unsent = new Map<number, Uint8Array>()
  readonly #held = new Set<Promise<unknown>>()
  #windowBytes = doorWindowBytes
  #lastId = 0
  #silentLooks = 0
  #timer: Timer | undefined
  #loss: Error | undefined

  /** With `endsAtSilence`, it gives up an agent that has not answered for half a minute. */
  constructor(stream: ByteStream, { endsAtSilence = true } = {}) {
    const frames = new FrameReader()
    const { promise, resolve } = Promise.withResolvers<void>()
    this.ended = promise
    this.#stream = stream
    const lose = (): void => {
      this.#lose()
      resolve()
    }
    stream.attach({
      data: (chunk) => {
        this.#silentLooks = 0
        const bytes = Buffer.from(chunk.buffer, chunk.byteOffset, chunk.length)
        if (frames.push(bytes, this.#take) !== undefined) lose()
      },
      drain: () => {},
      end: lose,
      closed: lose,
    })
    if (endsAtSilence) this.#watch()
  }

  get isOpen(): boolean {
    return this.#loss === undefined
  }

  /** The agent answers when it has read all earlier frames. */
  greet(
    signal?: AbortSignal,
    {
      program = '',
      ...options
    }: {
      readonly isExact?: true
      readonly key?: string
      readonly program?: string | undefined
    } = {},
  ): Promise<DoorFrame> {
    return this.ask(
      {
        op: op.hello,
        type: program,
        options: JSON.stringify({ version: doorVersion, ...options }),
      },
      { signal },
    )
  }

  /** Sends an operation, and resolves with its answer. */
  ask(parts: FrameParts, operation: Operation = {}): Promise<DoorFrame> {
    return new Promise((answered, failed) => this.#begin(parts, operation, { answered, failed }))
  }

  /** Opens a channel, which lasts until the signal aborts. */
  async open(parts: FrameParts, operation: Operation): Promise<DoorChannel> {
    const { promise: ended, resolve: closed, reject } = Promise.withResolvers<void>()
    const { promise: begun, resolve: answered } = Promise.withResolvers<DoorFrame>()
    this.#begin(parts, operation, { answered, closed, failed: reject })
    const { id } = await Promise.race([begun, ended.then(() => begun)])
    return { id, ended }
  }

  /** Sends a frame that needs no answer and no window. */
  write(parts: FrameParts): void {
    if (this.isOpen) this.#stream.write(encodeWithin(parts))
  }

  /** Tells the agent that the program has not handled a message. */
  fail(id: number, fault: DoorFault): void {
    if (id !== 0) this.write({ op: op.fail, id, ...json(fault) })
  }

  /** Takes the frames about a number that the agent has chosen. */
  expect(id: number, entry: Entry): Disposable {
    if (this.#loss === undefined) this.#entries.set(id, entry)
    else entry.lose(this.#loss)
    return { [Symbol.dispose]: () => void this.#entries.delete(id) }
  }

  /** Returns the credit of a frame that has been handled. */
  credit({ id, bytes }: Pick<DoorFrame, 'id' | 'bytes'>): void {
    const entry = this.#entries.get(id)
    if (entry === undefined) return
    entry.owedBytes = (entry.owedBytes ?? 0) + bytes
    if (entry.owedBytes < doorPartsCreditBytes / 4) return
    this.write({ op: op.credit, id, number: entry.owedBytes })
    entry.owedBytes = 0
  }

  /** Lets `settle` wait for the work, and returns it. */
  hold<Value>(work: Promise<Value>): Promise<Value> {
    const forget = () => this.#held.delete(work)
    this.#held.add(work)
    work.then(forget, forget)
    return work
  }

  /** Resolves when the work that is held now has settled, or the connection has ended. */
  async settle(): Promise<void> {
    await Promise.race([Promise.allSettled(this.#held), this.ended])
  }

  close(): void {
    this.#stream.destroy()
  }

  #begin(
    parts: FrameParts,
    { signal, take }: Operation,
    to: { answered(frame: DoorFrame): void; failed(error: unknown): void; closed?: () => void },
  ): void {
    signal?.throwIfAborted()
    if (this.#loss !== undefined) throw this.#loss
    do this.#lastId = (this.#lastId % (agentNumberMin - 1)) + 1
    while (this.#entries.has(this.#lastId))
    const id = this.#lastId
    const bytes = encodeWithin({ ...parts, id })
    const forget = (): void => {
      this.#entries.delete(id)
      signal?.removeEventListener('abort', abort)
    }
    const lose = (error: unknown): void => {
      forget()
      to.failed(error)
    }
    const abort = (): void => {
      if (!this.#unsent.delete(id))
        this.write({ op: cancellable.has(parts.op) ? op.cancel : op.close, id })
      lose(signal?.reason)
    }
    signal?.addEventListener('abort', abort)
    this.#entries.set(id, {
      lose,
      take: (frame) => {
        if (frame.op === op.fail) return lose(errorOf(frame))
        if (frame.op === op.close || (frame.op === op.answer && !to.closed)) forget()
        if (frame.op === op.answer) to.answered(frame)
        else if (frame.op === op.close) to.closed?.()
        else take?.(frame)
      },
    })
    if (parts.op === op.hello) this.#stream.write(bytes)
    else this.#unsent.set(id, bytes)
    this.#send()
  }

  #send(): void {
    for (const [id, bytes] of this.#unsent) {
      if (this.#windowBytes <= 0) return
      this.#unsent.delete(id)
      this.#windowBytes -= bytes.length
      this.#stream.write(bytes)
    }
  }

  readonly #take = (frame: DoorFrame): void => {
    const entry = this.#entries.get(frame.op === op.stream ? frame.number : frame.id)
    if (entry !== undefined) entry.take(frame)
    else if (frame.op === op.stream) this.write({ op: op.close, id: frame.id })
    else if (frame.op === op.credit && frame.id === 0) {
      this.#windowBytes += frame.number
      this.#send()
    } else if (frame.op === op.message || frame.op === op.request) this.fail(frame.number, notTaken)
  }

  #watch(): void {
    this.#timer = clock.setTimer(silence.lookMs, () => {
      this.#silentLooks += 1
      if (this.#silentLooks > silence.looksMax) return this.close()
      if (this.#silentLooks > 1) this.greet().catch(() => {})
      this.#watch()
    })
  }

  #lose(): void {
    if (this.#loss !== undefined) return
    const message =
      'the connection to the agent has ended; the call may have taken effect, so it is not sent again'
    this.#loss = new NodeError('NODE_DOOR_CLOSED', message, { kind: 'recoverable' })
    this.#timer?.cancel()
    this.#stream.destroy()
    this.#unsent.clear()
    for (const entry of [...this.#entries.values()]) entry.lose(this.#loss)
  }
}

/** With it, mail is delivered again. */
export const notTaken = {
  code: 'PROGRAM',
  message: 'the program did not take the message',
  kind: 'recoverable',
} as const

/** The error of a `fail` or `cancel`. */
export function errorOf({ payload }: DoorFrame): MyelinError {
  const fault = readFault(payload, payload.length)
  const { code, message, kind } = fault
  const classes = { FABRIC: FabricError, NODE: NodeError, SESSION: SessionError }
  const Class = classes[code.split('_')[0] as keyof typeof classes] ?? MyelinError
  return new Class(code as never, message, { kind: kind as ErrorKind, ...reasonOfFault(fault) })
}

export function tooOld(): Error {
  return misuse('the running agent is too old for this call; upgrade it, and start it again')
}

/** A longer frame would end the connection, with all other calls. */
function encodeWithin(parts: FrameParts): Uint8Array {
  for (const text of [parts.peer, parts.type, parts.options])
    if (
      text !== undefined &&
      3 * text.length > frameTextBytesMax &&
      Buffer.byteLength(text) > frameTextBytesMax
    )
      throw misuse(
        `a name, a topic, or the options with a key can have at most ${frameTextBytesMax} bytes; shorten it`,
      )
  const bytes = encodeFrame(parts)
  if (bytes.length <= doorFrameBytesMax) return bytes
  throw misuse(
    `a payload of ${parts.payload?.length} bytes is too large, as a call can have 16 MiB; split it`,
  )
}
