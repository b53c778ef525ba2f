// Calls and notices in both directions over one stream of a session. The frames of a turn leave together.
//
//   frame = length of the rest(u32) ‖ kind(u8) ‖ call(u32) ‖ fields
//
// The kind is the number of a call, or one of `kinds`. A peer that breaks the form loses the stream.

import { atEndOfTurn, type ByteReader, ByteWriter, type Clock, describeError } from '@myelin/base'
import { JobError, jobError } from '../errors.ts'
import {
  pipelineQueueBytesMax,
  reasonLengthMax,
  rpcBytesMax,
  rpcCallsMax,
  turnMs,
  unreadAnswersMax,
} from '../limits.ts'
import type { Call } from './calls.ts'
import { type Field, nothing, readField } from './fields.ts'
import { Frames } from './frames.ts'
import { type Fault, faultField } from './records.ts'

const kinds = { answer: 255, fault: 254, abandon: 253 } as const
/** A fault has no reason on the wire, so this text is part of the protocol. */
const unknownCall: Fault = {
  code: 'JOB_PROTOCOL',
  message: 'the agent does not know this call; upgrade it',
}

/** What a stream needs of the stream of a session. */
export interface ByteStream extends AsyncIterable<Uint8Array> {
  readonly queuedBytes: number
  write(bytes: Uint8Array): boolean
  drained(): Promise<void>
  finish(): void
  reset(code?: number): void
  stop(): void
}

/** A call of the peer that is in progress. */
export interface Answering {
  /** Set this to learn that the caller no longer waits. */
  abandoned: (() => void) | undefined
  /** Counts bytes that the answer will have, while it waits for the disk. */
  hold(bytes: number): void
}

interface Open {
  readonly result: Field<unknown>
  resolve(value: unknown): void
  reject(error: unknown): void
}

interface Served {
  readonly call: Call<unknown, unknown>
  run(params: unknown, answering: Answering): unknown
}

const unanswered: Answering = { abandoned: undefined, hold: () => {} }

export class RpcStream {
  /** Resolves with the reason. */
  readonly ended: Promise<JobError>
  /** When the last bytes came, by the monotonic clock. */
  heardMs: number
  receivedBytes = 0
  readonly #stream: ByteStream
  readonly #clock: Clock
  readonly #peer: string
  readonly #frames = new Frames()
  readonly #served = new Map<number, Served>()
  readonly #open = new Map<number, Open>()
  readonly #answering = new Map<number, Answering>()
  readonly #end = Promise.withResolvers<JobError>()
  #failure: JobError | undefined
  #output: ByteWriter | undefined
  #heldBytes = 0
  #room: PromiseWithResolvers<void> | undefined
  #lastCall = 0
  #onlyAnswers = false
  /** The calls that were taken since the stream had got `markBytes` in all. */
  readonly #sent = { bytes: 0, markBytes: 0, calls: 0 }

  /** `peer` names the other end in errors. */
  constructor(stream: ByteStream, clock: Clock, peer: string) {
    this.#stream = stream
    this.#clock = clock
    this.#peer = peer
    this.ended = this.#end.promise
    this.heardMs = clock.monotonicMs()
  }

  get isEnded(): boolean {
    return this.#failure !== undefined
  }

  get openCalls(): number {
    return this.#open.size
  }

  /** The bytes that have left, and those that wait. */
  get sentBytes(): number {
    return this.#sent.bytes - this.#stream.queuedBytes
  }

  get queuedBytes(): number {
    return this.#stream.queuedBytes + (this.#output?.length ?? 0)
  }

  /** The bytes of a frame that has not arrived whole. */
  get arrivingBytes(): number {
    return this.#frames.pendingBytes
  }

  get isFull(): boolean {
    return this.#heldBytes + this.queuedBytes >= rpcBytesMax && !this.isEnded
  }

  /** Whether enough waits to keep the link busy. */
  get isBusy(): boolean {
    return this.queuedBytes >= pipelineQueueBytesMax && !this.isEnded
  }

  async drained(): Promise<void> {
    this.#flush()
    await this.#stream.drained().catch((error) => this.#lost(error))
  }

  /** Resolves when `isFull` may have changed. */
  async room(): Promise<void> {
    this.#flush()
    if (this.#stream.queuedBytes >= rpcBytesMax / 2) await this.drained()
    else if (this.isFull) {
      this.#room ??= Promise.withResolvers()
      await this.#room.promise
    }
  }

  serve<Params, Result>(
    call: Call<Params, Result>,
    run: (
      params: Params,
      answering: Answering,
    ) => [Result] extends [never] ? unknown : Result | Promise<Result>,
  ): void {
    this.#served.set(call.number, { call, run } as Served)
  }

  /** Begins to read. A stream that only answers reads no further while its peer does not. */
  start({ onlyAnswers = false } = {}): this {
    this.#onlyAnswers = onlyAnswers
    this.#read().catch((error) => this.#lost(error))
    return this
  }

  /** Rejects with `JOB_UNREACHABLE` if the stream ends before the answer. */
  call<Params, Result>(
    call: Call<Params, Result>,
    params: Params,
    signal?: AbortSignal,
  ): Promise<Result> {
    if (this.#failure !== undefined) return Promise.reject(this.#failure)
    if (signal?.aborted) return Promise.reject(signal.reason)
    if (this.#open.size >= rpcCallsMax) {
      const message = `${rpcCallsMax} calls to ${this.#peer} are in flight; wait for some of them`
      return Promise.reject(jobError('JOB_FULL', message))
    }
    do this.#lastCall = (this.#lastCall + 1) >>> 0
    while (this.#open.has(this.#lastCall))
    const number = this.#lastCall
    const { promise, resolve, reject } = Promise.withResolvers<Result>()
    this.#write(call.number, number, call.params, params)
    this.#open.set(number, { result: call.result, resolve, reject } as Open)
    if (signal === undefined) return promise
    const abandon = () => {
      if (this.#open.delete(number)) this.#write(kinds.abandon, number, nothing, undefined)
      reject(signal.reason)
    }
    signal.addEventListener('abort', abandon)
    return promise.finally(() => signal.removeEventListener('abort', abandon))
  }

  tell<Params>(notice: Call<Params>, params: Params): void {
    this.#write(notice.number, 0, notice.params, params)
  }

  /** What was written still leaves, unless `isAbrupt`. */
  close(reason: JobError, { isAbrupt = false } = {}): void {
    if (this.#failure !== undefined) return
    this.#flush()
    this.#failure ??= reason
    if (isAbrupt || this.#stream.queuedBytes >= rpcBytesMax) this.#stream.reset()
    else this.#stream.finish()
    this.#stream.stop()
    for (const { reject } of this.#open.values()) reject(reason)
    for (const { abandoned } of this.#answering.values()) abandoned?.()
    this.#open.clear()
    this.#room?.resolve()
    this.#end.resolve(reason)
  }

  #lost(cause: unknown): void {
    const message = `the connection to ${this.#peer} has ended (${describeError(cause)})`
    this.close(jobError('JOB_UNREACHABLE', message, cause), { isAbrupt: true })
  }

  #write<Value>(kind: number, call: number, field: Field<Value>, value: Value): void {
    if (this.#failure !== undefined) return
    if (this.#output === undefined) {
      this.#output = new ByteWriter(2048)
      atEndOfTurn(this.#clock, () => this.#flush())
    }
    const writer = this.#output
    const start = writer.length
    field.write(writer.u32(0).u8(kind).u32(call), value)
    const [frame, length] = [writer.view(), writer.length - start - 4]
    for (let i = 0; i < 4; i += 1) frame[start + i] = length >>> (24 - 8 * i)
  }

  #flush(): void {
    const output = this.#output
    this.#output = undefined
    this.#sent.bytes += output?.length ?? 0
    try {
      if (output !== undefined) this.#stream.write(output.view())
    } catch (error) {
      this.#lost(error)
    }
  }

  async #read(): Promise<void> {
    const clock = this.#clock
    const frames = this.#frames
    let busyMs = 0
    for await (const chunk of this.#stream) {
      this.heardMs = clock.monotonicMs()
      this.receivedBytes += chunk.length
      frames.add(chunk)
      for (let frame = frames.next(); frame && !this.isEnded; frame = frames.next()) {
        if (frame === 'malformed') return this.#broken()
        while (this.#onlyAnswers && this.isFull) await this.room()
        const startMs = clock.monotonicMs()
        this.#take(frame)
        // Thousands of slow calls fit in a chunk. Other peers and the timers get turns between them.
        busyMs += clock.monotonicMs() - startMs
        if (busyMs < turnMs) continue
        busyMs = 0
        await new Promise<void>((resolve) => clock.setTimer(0, resolve))
      }
    }
    this.#lost('it has hung up')
  }

  #take(reader: ByteReader): void {
    if (this.isEnded) return
    const [kind, number] = [reader.u8(), reader.u32()]
    if (kind === kinds.abandon) this.#answering.get(number)?.abandoned?.()
    else if (kind === kinds.answer || kind === kinds.fault) this.#settle(kind, number, reader)
    else this.#run(kind, number, reader)
  }

  #settle(kind: number, number: number, reader: ByteReader): void {
    const open = this.#open.get(number)
    if (open === undefined) return
    const fault = kind === kinds.fault ? readField(faultField, reader)?.value : undefined
    const answer = kind === kinds.answer ? readField(open.result, reader) : undefined
    if (answer !== undefined) open.resolve(answer.value)
    else if (fault !== undefined) open.reject(errorOf(fault))
    else this.#broken()
    this.#open.delete(number)
  }

  #run(kind: number, number: number, reader: ByteReader): void {
    const served = this.#served.get(kind)
    const params = served && readField(served.call.params, reader)
    const isExcess = this.#answering.has(number) || this.#answering.size >= 2 * rpcCallsMax
    const isNotice = served !== undefined && served.call.result === undefined
    if (!isNotice && !this.#onlyAnswers && this.#isUnread()) this.#broken()
    else if (served === undefined) this.#write(kinds.fault, number, faultField, unknownCall)
    else if (params === undefined) this.#broken()
    else if (isNotice) served.run(params.value, unanswered)
    else if (isExcess) this.#broken()
    else void this.#answer(number, served, params.value)
  }

  /** Counts a call. True if the peer goes on calling, and has not read what was written long before. */
  #isUnread(): boolean {
    const sent = this.#sent
    sent.calls += 1
    if (sent.calls < unreadAnswersMax) return false
    const isUnread = sent.bytes - this.#stream.queuedBytes < sent.markBytes
    sent.calls = 0
    sent.markBytes = sent.bytes
    return isUnread
  }

  async #answer(number: number, { call, run }: Served, params: unknown): Promise<void> {
    let held = 0
    const hold = (bytes: number) => {
      held += bytes
      this.#heldBytes += bytes
    }
    const answering: Answering = { abandoned: undefined, hold }
    this.#answering.set(number, answering)
    try {
      // An answer that is there at once has to count before the next call is read.
      const given = run(params, answering)
      const result = given instanceof Promise ? await given : given
      this.#write(kinds.answer, number, call.result ?? nothing, result)
    } catch (error) {
      this.#refuse(number, error)
    }
    this.#answering.delete(number)
    this.#heldBytes -= held
    this.#room?.resolve()
    this.#room = undefined
  }

  #refuse(number: number, error: unknown): void {
    const { code, message } =
      error instanceof JobError
        ? error
        : jobError('JOB_STORE', 'the keeper has failed; see its log')
    const text = message.slice(0, reasonLengthMax).toWellFormed()
    this.#write(kinds.fault, number, faultField, { code, message: text })
  }

  #broken(): void {
    const message = `${this.#peer} has sent something that the protocol of jobs does not have`
    this.close(jobError('JOB_PROTOCOL', message), { isAbrupt: true })
  }
}

function errorOf({ code, message }: Fault): JobError {
  const reason = message === unknownCall.message ? 'unknown_method' : undefined
  return jobError(code, message, undefined, { reason })
}
