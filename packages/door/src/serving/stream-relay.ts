// A stream of a program that has greeted with `isExact`. Each direction ends on its own, and the program
// learns each event of the stream by a `state` frame, so that it can keep an equal stream.

import { failureNumbers, isStreamReset } from '@myelin/fabric/lone-session'
import type { SessionStream } from '@myelin/session'
import { agentNumberMin, op, type StreamState } from '../protocol/door-frame.ts'
import { doorCreditBytes } from '../protocol/limits.ts'
import { Inflow } from './inflow.ts'
import { Outflow } from './outflow.ts'
import type { PermittedStream } from './permitted.ts'
import type { Entry, ProgramParts } from './program-parts.ts'

export class StreamRelay implements Entry {
  readonly review: () => void
  readonly #stream: SessionStream
  readonly #id: number
  readonly #parts: ProgramParts
  readonly #inflow: Inflow
  readonly #outflow: Outflow
  readonly #reported = new Set<StreamState>()
  readonly #handled = Promise.withResolvers<void>()
  #isFinished = false
  #readError: Error | undefined
  #wake: (() => void) | undefined

  /** If the stream cannot get its number, it is cancelled and the error thrown. */
  constructor({ stream, check }: PermittedStream, id: number, parts: ProgramParts) {
    this.review = check
    this.#stream = stream
    this.#id = id
    this.#parts = parts
    this.#inflow = new Inflow(doorCreditBytes, parts.write)
    const grant = (number: number) => parts.write({ op: op.credit, id, number })
    // The program learns by `stop` that the peer reads no more.
    this.#outflow = new Outflow(stream, grant, (error) => isStreamReset(error) || this.#fail(error))
    try {
      check()
      parts.open(id, this)
    } catch (error) {
      this.close()
      throw error
    }
  }

  /** Resolves when the program's handler has returned, or the stream has ended. */
  carry(): Promise<void> {
    this.#stream.watchSending(({ stopCode, hasLostBytes, isAnswered, isFinSent, readError }) => {
      this.#readError = readError
      if (readError !== undefined) this.#wake?.()
      if (stopCode !== undefined) this.#report(hasLostBytes ? 'lost' : 'stop', stopCode)
      if (isAnswered) this.#report('answered')
      if (isFinSent) this.#report('sent')
    })
    void this.#read().catch((error: unknown) => isStreamReset(error) || this.#fail(error))
    return this.#handled.promise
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
  }

  state(state: string, code: number): void {
    if (state === 'reset' || state === 'stop') this.#stream[state](code & 0xffff)
    else if (state === 'expect') this.#stream.expect()
    else if (state === 'handled') this.#handled.resolve()
  }

  close(): void {
    const hasHandlerFailed = this.#id >= agentNumberMin && !this.#isFinished
    const code = hasHandlerFailed ? failureNumbers.FABRIC_HANDLER_FAILED : 0
    this.#inflow.close()
    // What the program has finished still arrives.
    if (!this.#isFinished) this.#stream.reset(code)
    this.#stream.stop(code)
    this.#handled.resolve()
  }

  async #read(): Promise<void> {
    const id = this.#id
    try {
      for await (const payload of this.#stream) {
        await this.#room()
        this.#inflow.deliver({ op: op.data, id, payload })
      }
      if (!this.#inflow.isClosed) this.#parts.write({ op: op.end, id })
    } catch (error) {
      if (!isStreamReset(error)) throw error
      this.#report('reset', (error as { remoteCode: number }).remoteCode)
    }
    // The session may still end under the other direction.
    await this.#stream.closed()
  }

  /** Waits for credit. A program that does not read still has to learn that the stream is broken. */
  async #room(): Promise<void> {
    for (let room = this.#inflow.room(); room !== undefined; room = this.#inflow.room()) {
      if (this.#readError !== undefined) throw this.#readError
      await new Promise<void>((wake) => {
        this.#wake = wake
        void room.then(wake)
      })
    }
  }

  #report(state: StreamState, number = 0): void {
    if (this.#reported.has(state) || this.#inflow.isClosed) return
    this.#reported.add(state)
    this.#parts.write({ op: op.state, id: this.#id, type: state, number })
  }

  #fail(error: unknown): void {
    if (!this.#inflow.isClosed) this.#parts.finish(this.#id, error)
  }
}
