// The calls of one client that it can still cancel. A cancellation may cross the answer on its way,
// which the client then drops, and over HTTP it arrives as a request of its own. The server of the
// protocol sees neither case, so the transports show their messages here.

type RequestId = string | number

/** Calls that have been answered and are remembered. */
const answeredMax = 16

export class Cancellations {
  readonly #running = new Map<RequestId, AbortController>()
  readonly #answered = new Map<RequestId, AbortController>()

  /**
   * Dispose the result when the call is answered. Its signal follows `ended` until then, and
   * afterwards aborts only if the client cancels the call.
   */
  begin(id: RequestId, ended: AbortSignal): Disposable & { readonly signal: AbortSignal } {
    const call = new AbortController()
    const abort = () => call.abort(cancelled())
    if (ended.aborted) abort()
    ended.addEventListener('abort', abort, { once: true })
    this.#answered.delete(id)
    this.#running.set(id, call)
    return {
      signal: call.signal,
      [Symbol.dispose]: () => {
        ended.removeEventListener('abort', abort)
        if (this.#running.get(id) === call) this.#running.delete(id)
        this.#answered.set(id, call)
        for (const old of [...this.#answered.keys()].slice(0, -answeredMax))
          this.#answered.delete(old)
      },
    }
  }

  /** Takes any message of the client. */
  hear(message: unknown): void {
    const { method, params } = Object(message)
    if (method !== 'notifications/cancelled') return
    const { requestId: id } = Object(params)
    const call = this.#running.get(id) ?? this.#answered.get(id)
    call?.abort(cancelled())
  }
}

function cancelled(): Error {
  return new Error('the call was cancelled')
}
