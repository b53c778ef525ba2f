// Runs the changes of one stored value one after the other. At once, all but one would lose and begin again.

export class InTurn {
  readonly #last = new Map<string, Promise<unknown>>()

  async run<Value>(name: string, change: () => Promise<Value>): Promise<Value> {
    const changing = this.#last.get(name)?.then(change, change) ?? change()
    this.#last.set(name, changing)
    try {
      return await changing
    } finally {
      if (this.#last.get(name) === changing) this.#last.delete(name)
    }
  }
}
