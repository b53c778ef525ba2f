// Streams between a program and a peer. Both directions have a window of their own, so a slow reader
// holds up nobody else.

import { progressBytesPerSecondMin } from '@myelin/base/progress'
import { failureNumbers } from '@myelin/fabric/lone-session'
import type { SessionStream } from '@myelin/session'
import { agentNumberMin, type DoorFrame, op } from '../protocol/door-frame.ts'
import { readOptions } from '../protocol/door-options.ts'
import { doorConfirmCheckMs, doorCreditBytes, doorMovingMs } from '../protocol/limits.ts'
import { openChannel } from './incoming.ts'
import { Inflow } from './inflow.ts'
import { Outflow } from './outflow.ts'
import type { PermittedStream } from './permitted.ts'
import type { Entry, ProgramParts } from './program-parts.ts'
import { StreamRelay } from './stream-relay.ts'

/** Opens a stream to a peer under the number of the frame. */
export async function openStream(
  { id, peer, type, options }: DoorFrame,
  parts: ProgramParts,
): Promise<void> {
  // Other programs may have sent options that were ignored.
  const { path } = readOptions('stream', parts.isExact ? options : '')
  void relayOf(await parts.agent.stream(peer, type, { path }), id, parts).carry()
}

/** Gives the program the streams that peers open with a type. */
export function accept({ id, type, options }: DoorFrame, parts: ProgramParts): void {
  const { agent, questions, write } = parts
  readOptions('accept', options)
  const channel = agent.handleStream(type, (opened) => {
    const number = questions.nextNumber()
    const stream = relayOf(opened, number, parts)
    write({ op: op.stream, id: number, number: id, peer: opened.peer, type })
    return stream.carry()
  })
  openChannel(id, undefined, parts, channel)
}

/** Waits until the stream `number` is delivered. If it is gone, its failure was sent before. */
export async function confirm(
  { number, options }: DoorFrame,
  { find }: ProgramParts,
): Promise<{ readonly type: string } | undefined> {
  const type = await find(number)?.delivered?.(readOptions('confirm', options).isBestEffort)
  return type && { type }
}

function relayOf(
  stream: PermittedStream,
  id: number,
  parts: ProgramParts,
): { carry(): Promise<void> } {
  return new (parts.isExact ? StreamRelay : ProgramStream)(stream, id, parts)
}

/** A stream under its number. Its failure ends it alone, never the program's connection. */
class ProgramStream implements Entry {
  readonly review: () => void
  readonly #stream: SessionStream
  readonly #id: number
  readonly #parts: ProgramParts
  readonly #inflow: Inflow
  readonly #outflow: Outflow
  #isFinished = false
  #isOver = false

  /** If the stream cannot get its number, it is cancelled and the error thrown. */
  constructor({ stream, check }: PermittedStream, id: number, parts: ProgramParts) {
    this.review = check
    this.#stream = stream
    this.#id = id
    this.#parts = parts
    this.#inflow = new Inflow(doorCreditBytes, parts.write)
    const grant = (number: number) => parts.write({ op: op.credit, id, number })
    this.#outflow = new Outflow(stream, grant, this.#fail)
    try {
      check()
      parts.open(id, this)
    } catch (error) {
      this.close()
      throw error
    }
  }

  /** Carries the bytes of the peer to the program, and waits until both directions have ended. */
  async carry(): Promise<void> {
    const id = this.#id
    try {
      for await (const payload of this.#stream)
        await this.#inflow.deliver({ op: op.data, id, payload })
      if (this.#inflow.isClosed) return
      this.#parts.write({ op: op.end, id })
      await this.#stream.closed()
      this.#isOver = true
      this.#forgetIfDone()
    } catch (error) {
      this.#fail(error)
    }
  }

  grant(bytes: number): void {
    this.#inflow.grant(bytes)
  }

  data(payload: Buffer): void {
    this.#outflow.take(payload)
  }

  end(): void {
    this.#isFinished = true
    this.#stream.finish()
    this.#forgetIfDone()
  }

  async delivered(isBestEffort = false): Promise<'moving' | undefined> {
    const stream = this.#stream
    const delivered = stream.delivered().then(() => true)
    const [startBytes, startMs] = [stream.queuedBytes, performance.now()]
    while (isBestEffort) {
      const pause = new Promise<void>((resolve) => setTimeout(resolve, doorConfirmCheckMs))
      if (await Promise.race([delivered, pause])) return undefined
      if (performance.now() - startMs < doorMovingMs) continue
      if (startBytes - stream.queuedBytes >= progressBytesPerSecondMin) return 'moving'
      if (stream.queuedBytes === 0) break
    }
    await delivered
    return undefined
  }

  close(given?: number): void {
    const { FABRIC_HANDLER_FAILED: failed, FABRIC_HANDLER_REFUSED: refused } = failureNumbers
    const hasHandlerFailed = this.#id >= agentNumberMin && !this.#isFinished
    const code = given === refused ? refused : hasHandlerFailed || given === failed ? failed : 0
    this.#inflow.close()
    // What the program has finished still arrives.
    if (!this.#isFinished) this.#stream.reset(code)
    this.#stream.stop(code)
  }

  /** A program that has not finished may still write, and has to learn that nobody reads it. */
  #forgetIfDone(): void {
    if (this.#isOver && this.#isFinished && !this.#inflow.isClosed) this.#parts.forget(this.#id)
  }

  readonly #fail = (error: unknown): void => {
    if (!this.#inflow.isClosed) this.#parts.finish(this.#id, error)
  }
}
