// `DisposableStack` and `AsyncDisposableStack` for engines that lack them. An error of a later end
// takes the place of an earlier one.

export class Stack {
  disposed = false
  #ends: (() => unknown)[] = []

  use<Value extends Partial<Disposable & AsyncDisposable> | null | undefined>(value: Value): Value {
    this.defer(() => (value?.[Symbol.asyncDispose] ?? value?.[Symbol.dispose])?.call(value))
    return value
  }

  adopt<Value>(value: Value, end: (value: Value) => unknown): Value {
    this.defer(() => end(value))
    return value
  }

  defer(end: () => unknown): void {
    this.#ends.push(end)
  }

  move(): Stack {
    const moved = new Stack()
    moved.#ends = this.#ends.splice(0)
    this.disposed = true
    return moved
  }

  dispose(): void {
    this.disposed = true
    try {
      this.#ends.pop()?.()
    } finally {
      if (this.#ends.length > 0) this.dispose()
    }
  }

  async disposeAsync(): Promise<void> {
    this.disposed = true
    try {
      await this.#ends.pop()?.()
    } finally {
      if (this.#ends.length > 0) await this.disposeAsync()
    }
  }

  [Symbol.dispose](): void {
    this.dispose()
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.disposeAsync()
  }
}
