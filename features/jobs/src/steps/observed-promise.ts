/** A promise that can tell when its holder awaits it. Its rejection is never reported as unhandled. */
export class ObservedPromise extends Promise<unknown> {
  #isObserved = false
  #onObserved: (() => void) | undefined

  constructor(executor: ConstructorParameters<typeof Promise<unknown>>[0]) {
    super(executor)
    void super.then(undefined, () => {})
  }

  static override get [Symbol.species](): PromiseConstructor {
    return Promise
  }

  get isObserved(): boolean {
    return this.#isObserved
  }

  /** Calls back once, now or at the first `await`, `then` or `catch`. */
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
