// A tab's place at the agent, which outlasts holders. Calls wait while there is none, and what the tab has
// registered is registered again with each.

import type { Logger } from '@myelin/base'
import { exceptionFields } from '@myelin/base/exceptions'
import type { AgentId } from '@myelin/identity'
import type { Holder } from './holder.ts'

type Register = (holder: Holder) => Disposable | undefined
type Prepare = (holder: Holder) => Promise<unknown>

interface Attachment {
  readonly holder: Holder
  /** Delays the end of this tab's presence at the holder, until the result is called. */
  hold(): () => void
  isReady: boolean
}

export class Seat {
  readonly #logger: Logger
  readonly #closed = new AbortController()
  readonly closeSignal: AbortSignal = this.#closed.signal
  readonly #registered = new Map<Register, Disposable | undefined>()
  readonly #preparations: Prepare[] = []
  readonly #waiting = new Set<() => void>()
  #last: Attachment | undefined

  constructor(logger: Logger) {
    this.#logger = logger
  }

  /** That of the agent, from the first holder on. */
  get id(): AgentId | undefined {
    return this.#last?.holder.id
  }

  /** The latest holder, which may have ended. There is one from the first call of `use` on. */
  get last(): Holder {
    return this.#last?.holder as Holder
  }

  /** Undefined between two holders. */
  get current(): Holder | undefined {
    return this.#last?.holder.ended.aborted === false ? this.#last.holder : undefined
  }

  /** `leave` is called when the holder has ended, and this tab has none of its mail in hand. */
  attach(holder: Holder, leave: () => void): void {
    let holds = 0
    const hold = (): (() => void) => {
      let isHeld = true
      holds += 1
      return () => {
        if (isHeld && --holds === 0) leave()
        isHeld = false
      }
    }
    const attachment = { holder, hold, isReady: false }
    this.#last = attachment
    holder.ended.addEventListener('abort', hold())
    for (const register of [...this.#registered.keys()])
      try {
        if (this.#registered.has(register)) this.#registered.set(register, register(holder))
      } catch (error) {
        this.#logger.log('error', 'tab-call-failed', exceptionFields(error))
      }
    void Promise.allSettled(this.#preparations.map((prepare) => prepare(holder))).then(() => {
      attachment.isReady = true
      this.#wake()
    })
  }

  /** Marks a mail of the latest holder as in hand, until the result is called. */
  holdMail(): () => void {
    return (this.#last as Attachment).hold()
  }

  /** Makes a call at once, or in its order when there is a holder again. */
  use<Value>(call: (holder: Holder) => Value | Promise<Value>, options?: object): Promise<Value> {
    const { signal }: { readonly signal?: AbortSignal } = Object(options)
    return new Promise((resolve, reject) => {
      const attempt = (): void => {
        const holder = this.#last?.isReady ? this.current : undefined
        const stopped = [this.closeSignal, signal].find((one) => one?.aborted)
        if (holder === undefined && stopped === undefined) return
        if (this.#waiting.delete(attempt)) signal?.removeEventListener?.('abort', attempt)
        if (stopped !== undefined) reject(stopped.reason)
        else resolve(this.at(holder as Holder, call))
      }
      this.#waiting.add(attempt)
      attempt()
      if (this.#waiting.has(attempt)) signal?.addEventListener?.('abort', attempt)
    })
  }

  /** Makes a call that does no harm if it is made again with the next holder. */
  async repeat<Value>(call: (holder: Holder) => Promise<Value>, options?: object): Promise<Value> {
    for (;;) {
      let used: Holder | undefined
      try {
        return await this.use((holder) => {
          used = holder
          return call(holder)
        }, options)
      } catch (error) {
        if (!used?.ended.aborted || this.closeSignal.aborted) throw error
      }
    }
  }

  /** A holder that has lost the home closes its fabric, but for this tab the agent is not closed. */
  async at<Value>(
    holder: Holder,
    call: (holder: Holder) => Value | Promise<Value>,
  ): Promise<Value> {
    try {
      return await call(holder)
    } catch (error) {
      if (!holder.ended.aborted) throw error
      throw this.closeSignal.aborted ? this.closeSignal.reason : holder.ended.reason
    }
  }

  /** Registers something with this holder and all later ones, until the result is disposed. */
  keep(register: Register): Disposable {
    const holder = this.current
    this.#registered.set(register, holder && register(holder))
    return {
      [Symbol.dispose]: () => {
        this.#registered.get(register)?.[Symbol.dispose]()
        this.#registered.delete(register)
      },
    }
  }

  /** Later holders get no other calls of this tab until `prepare` has settled. */
  prepareWith(prepare: Prepare): void {
    this.#preparations.push(prepare)
  }

  close(reason: unknown): void {
    this.#closed.abort(reason)
    this.#wake()
  }

  #wake(): void {
    for (const attempt of this.#waiting) attempt()
  }
}
