// Turns off something that all agents of a thread share, for as long as one of them objects.

export class Veto {
  #objections = 0

  get isRaised(): boolean {
    return this.#objections > 0
  }

  /** Lasts until the result is disposed. Disposing it again does nothing. */
  raise(): Disposable {
    this.#objections += 1
    const raised = new DisposableStack()
    raised.defer(() => {
      this.#objections -= 1
    })
    return raised
  }
}
