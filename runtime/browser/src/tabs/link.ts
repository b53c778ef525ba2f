// Calls in both directions between two tabs, over a BroadcastChannel of their own. They begin in their order.
//
// Arguments and results are copied, except for two things. A function becomes one that calls it, and returns a
// promise. A signal in the arguments follows its original until the call ends, and aborts when the link does.

import { isBytes, isError } from '@myelin/base'
import { type CopiedError, copyError, restoreError } from './copied-error.ts'
import { silentTicksMax } from './limits.ts'

type Callable = (...given: never[]) => unknown

type Packed =
  | readonly ['plain', unknown]
  | readonly ['list', readonly Packed[]]
  | readonly ['object', readonly (readonly [string, Packed])[]]
  | readonly ['error', CopiedError]
  | readonly ['function' | 'signal', number]

type Letter =
  | { readonly kind: 'call'; readonly id: number; readonly callee: number; readonly value: Packed }
  | { readonly kind: 'result' | 'failure' | 'abort'; readonly id: number; readonly value: Packed }
  | { readonly kind: 'release'; readonly id: number }
  | { readonly kind: 'end' }

interface Call extends PromiseWithResolvers<unknown> {
  readonly signals: Map<number, AbortSignal>
}

/** The two functions that each end has from the start. */
const [pingId, greetId] = [0, 1]

export interface LinkParts {
  readonly id: string
  /** The reason of `ended`, with which open calls reject. */
  readonly endError: Error
  pinged?(): void
  greeted?(...given: never[]): unknown
}

export class Link {
  readonly #channel: BroadcastChannel
  readonly #endError: Error
  readonly #end = new AbortController()
  readonly ended: AbortSignal = this.#end.signal
  /** This end's functions that the other one can call. */
  readonly #offered = new Map<number, Callable>()
  readonly #calls = new Map<number, Call>()
  /** The signals of the other end's calls that run here. */
  readonly #controllers = new Map<number, AbortController>()
  readonly #unused = new FinalizationRegistry<number>((id) => this.#post({ kind: 'release', id }))
  #lastId = greetId
  #silentTicks = 0

  constructor({ id, endError, pinged = () => {}, greeted = () => {} }: LinkParts) {
    this.#endError = endError
    this.#offered.set(pingId, pinged).set(greetId, greeted)
    this.#channel = new BroadcastChannel(`myelin-link ${id}`)
    this.#channel.onmessage = ({ data }) => this.#take(data)
  }

  greet(...given: readonly unknown[]): Promise<unknown> {
    return this.#call(greetId, given)
  }

  /** Resolves if the other end still has this link. */
  ping(): Promise<unknown> {
    return this.#call(pingId, [])
  }

  /** Call it regularly. Ends the link and returns false if the other end is frozen. */
  tick(): boolean {
    const isAlive = this.#silentTicks < silentTicksMax
    this.#silentTicks += 1
    if (isAlive) void this.ping()
    else this.end()
    return isAlive
  }

  end(): void {
    if (this.ended.aborted) return
    this.#post({ kind: 'end' })
    this.#channel.close()
    this.#end.abort(this.#endError)
    for (const controller of this.#controllers.values()) controller.abort(this.#endError)
    for (const { reject } of this.#calls.values()) reject(this.#endError)
    this.#offered.clear()
  }

  /** A caller that does not need the result may drop the promise. */
  #call(callee: number, given: readonly unknown[]): Promise<unknown> {
    const result = this.#ask(callee, given)
    result.catch(() => {})
    return result
  }

  async #ask(callee: number, given: readonly unknown[]): Promise<unknown> {
    this.ended.throwIfAborted()
    const call: Call = { ...Promise.withResolvers(), signals: new Map() }
    const value = this.#pack(given, call)
    const id = ++this.#lastId
    const over = new AbortController()
    this.#post({ kind: 'call', id, callee, value })
    this.#calls.set(id, call)
    for (const [signalId, signal] of call.signals) {
      const abort = (): void => this.#tell('abort', signalId, signal.reason)
      signal.addEventListener('abort', abort, { signal: over.signal })
    }
    try {
      return await call.promise
    } catch (error) {
      // Callers compare an error with the reason of their signal.
      for (const signal of call.signals.values()) signal.throwIfAborted()
      throw error
    } finally {
      this.#calls.delete(id)
      over.abort()
    }
  }

  #take(letter: Letter): void {
    this.#silentTicks = 0
    if (letter.kind === 'end') this.end()
    else if (letter.kind === 'release') this.#offered.delete(letter.id)
    else if (letter.kind === 'call') void this.#answer(letter.id, letter.callee, letter.value)
    else if (letter.kind === 'abort')
      this.#controllers.get(letter.id)?.abort(this.#unpack(letter.value))
    else {
      const settle = letter.kind === 'result' ? 'resolve' : 'reject'
      this.#calls.get(letter.id)?.[settle](this.#unpack(letter.value))
    }
  }

  async #answer(id: number, callee: number, value: Packed): Promise<void> {
    const signalIds: number[] = []
    try {
      const given = this.#unpack(value, signalIds) as never[]
      const result = await (this.#offered.get(callee) as Callable)(...given)
      this.#post({ kind: 'result', id, value: this.#pack(result) })
    } catch (error) {
      this.#tell('failure', id, error)
    }
    for (const signalId of signalIds) this.#controllers.delete(signalId)
  }

  /** A program can throw anything, also what cannot be copied. */
  #tell(kind: 'failure' | 'abort', id: number, reason: unknown): void {
    this.#post({ kind, id, value: this.#pack(isError(reason) ? reason : String(reason)) })
  }

  #post(letter: Letter): void {
    if (!this.ended.aborted) this.#channel.postMessage(letter)
  }

  #pack(value: unknown, call?: Call): Packed {
    if (Object(value) !== value) return ['plain', value]
    // The clone of a view has all of the memory behind it.
    if (isBytes(value)) return ['plain', new Uint8Array(value)]
    if (Array.isArray(value)) return ['list', value.map((one) => this.#pack(one, call))]
    if (isError(value)) return ['error', copyError(value)]
    if (typeof value === 'function') {
      this.#offered.set(++this.#lastId, value as Callable)
      return ['function', this.#lastId]
    }
    if (value instanceof AbortSignal) {
      value.throwIfAborted()
      call?.signals.set(++this.#lastId, value)
      return ['signal', this.#lastId]
    }
    const entries = Object.entries(value as object)
    return ['object', entries.map(([name, one]) => [name, this.#pack(one, call)])]
  }

  #unpack([kind, value]: Packed, signalIds: number[] = []): unknown {
    if (kind === 'plain') return value
    if (kind === 'error') return restoreError(value)
    if (kind === 'list') return value.map((one) => this.#unpack(one, signalIds))
    if (kind === 'object')
      return Object.fromEntries(value.map(([name, one]) => [name, this.#unpack(one, signalIds)]))
    if (kind === 'signal') {
      const controller = new AbortController()
      this.#controllers.set(value, controller)
      signalIds.push(value)
      return controller.signal
    }
    const remote = (...given: unknown[]): Promise<unknown> => this.#call(value, given)
    this.#unused.register(remote, value)
    return remote
  }
}
