// The promises of steps and waits, which can tell what their handler does with them.

type Executor = ConstructorParameters<typeof Promise<unknown>>[0]

/** A promise of a call, or one that `then`, `catch` or `finally` has derived from that. */
class TracedPromise extends Promise<unknown> {
  readonly #derived: TracedPromise[] = []
  /** The callbacks for its value. */
  readonly #callbacks: unknown[] = []

  static override get [Symbol.species](): PromiseConstructor {
    return TracedPromise as PromiseConstructor
  }

  /**
   * Whether `await`, `Promise.race` or the like has taken it, or a promise derived from it. Those pass resolving
   * functions, which are built in and have no name (ECMA-262, CreateResolvingFunctions).
   */
  get isAwaited(): boolean {
    return this.#callbacks.some(isResolving) || this.#derived.some(({ isAwaited }) => isAwaited)
  }

  // biome-ignore lint/suspicious/noThenProperty: `await` calls this method of a subclass.
  override then<Value = unknown, Other = never>(
    fulfilled?: ((value: unknown) => Value | PromiseLike<Value>) | null,
    rejected?: ((reason: unknown) => Other | PromiseLike<Other>) | null,
  ): Promise<Value | Other> {
    const derived = super.then(fulfilled, rejected)
    this.#callbacks.push(fulfilled)
    this.#derived.push(derived as TracedPromise)
    return derived
  }

  /** The callbacks that it passes to `then` look like resolving functions. */
  override finally(callback?: (() => void) | null): Promise<unknown> {
    const derived = super.finally(callback)
    this.#callbacks.pop()
    return derived
  }
}

/** Its rejection is never reported as unhandled. */
export class ObservedPromise extends TracedPromise {
  #isObserved = false
  #onObserved: (() => void) | undefined

  constructor(executor: Executor) {
    super(executor)
    void super.then(undefined, () => {})
  }

  /** Whether it has had an `await`, `then` or `catch`. */
  get isObserved(): boolean {
    return this.#isObserved
  }

  /** Calls back once, now or when it is first observed. */
  whenObserved(callback: () => void): void {
    if (this.#isObserved) callback()
    else this.#onObserved = callback
  }

  // biome-ignore lint/suspicious/noThenProperty: `await` calls this method of a subclass.
  override then<Value = unknown, Other = never>(
    fulfilled?: ((value: unknown) => Value | PromiseLike<Value>) | null,
    rejected?: ((reason: unknown) => Other | PromiseLike<Other>) | null,
  ): Promise<Value | Other> {
    if (!this.#isObserved) this.#onObserved?.()
    this.#isObserved = true
    return super.then(fulfilled, rejected)
  }
}

function isResolving(callback: unknown): boolean {
  if (typeof callback !== 'function' || callback.name !== '') return false
  return Function.prototype.toString.call(callback).endsWith('{ [native code] }')
}
