// AbortController and AbortSignal (WHATWG DOM §3), as far as agents use them.

type Listener = (event: { readonly type: 'abort'; readonly target: AbortSignal }) => void

export class DOMException extends Error {
  constructor(message = '', name = 'Error') {
    super(message)
    this.name = name
  }
}

let abort: (signal: AbortSignal, reason: unknown) => void

export class AbortSignal {
  aborted = false
  reason: unknown
  readonly #listeners = new Set<Listener>()
  /** For a signal of `any`: those of controllers that it follows. */
  #sources: readonly AbortSignal[] | undefined
  /** A signal that lives as long as the agent must not keep all that ever followed it (§3.2.1). */
  #followers: WeakRef<AbortSignal>[] = []
  #followersMax = 16
  readonly #heardFollowers = new Set<AbortSignal>()

  static {
    abort = (signal, reason) => signal.#abort(reason)
  }

  static abort(reason?: unknown): AbortSignal {
    const controller = new AbortController()
    controller.abort(reason)
    return controller.signal
  }

  static timeout(delayMs: number): AbortSignal {
    const signal = new AbortSignal()
    setTimeout(() => abort(signal, new DOMException('the time is over', 'TimeoutError')), delayMs)
    return signal
  }

  static any(signals: readonly AbortSignal[]): AbortSignal {
    const first = signals.find((signal) => signal.aborted)
    if (first !== undefined) return AbortSignal.abort(first.reason)
    const follower = new AbortSignal()
    follower.#sources = signals.flatMap((signal) => signal.#sources ?? signal)
    for (const source of follower.#sources) source.#lead(follower)
    return follower
  }

  throwIfAborted(): void {
    if (this.aborted) throw this.reason
  }

  addEventListener(
    type: string,
    listener: Listener,
    { signal }: { readonly signal?: AbortSignal } = {},
  ): void {
    if (type !== 'abort' || this.aborted || signal?.aborted) return
    this.#listeners.add(listener)
    for (const source of this.#sources ?? []) source.#heardFollowers.add(this)
    signal?.addEventListener('abort', () => this.removeEventListener(type, listener))
  }

  removeEventListener(_type: string, listener: Listener): void {
    this.#listeners.delete(listener)
    if (this.#listeners.size > 0) return
    for (const source of this.#sources ?? []) source.#heardFollowers.delete(this)
  }

  #lead(follower: AbortSignal): void {
    if (this.#followers.push(new WeakRef(follower)) < this.#followersMax) return
    this.#followers = this.#followers.filter((one) => one.deref()?.aborted === false)
    this.#followersMax = 2 * this.#followers.length + 16
  }

  #abort(reason: unknown): void {
    const followers = this.#followers.splice(0).flatMap((one) => one.deref() ?? [])
    const signals = [...new Set([this, ...followers])].filter((signal) => !signal.aborted)
    for (const signal of signals) Object.assign(signal, { aborted: true, reason })
    for (const target of signals)
      for (const listener of target.#listeners) {
        target.removeEventListener('abort', listener)
        try {
          listener({ type: 'abort', target })
        } catch (error) {
          // The engine reports it, and the other listeners still run.
          void Promise.reject(error)
        }
      }
  }
}

export class AbortController {
  readonly signal = new AbortSignal()

  abort(reason: unknown = new DOMException('the operation was aborted', 'AbortError')): void {
    abort(this.signal, reason)
  }
}
