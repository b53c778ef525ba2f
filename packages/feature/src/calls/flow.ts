// Control methods that stream. A flow is what such a method returns: its values, one after the other.

import { parameterFault } from '../control/faults.ts'

/** A flow whose method has begun. */
export interface Begun<Item = unknown> extends AsyncIterableIterator<Item> {
  return(): Promise<IteratorResult<Item>>
}

const ended = { done: true, value: undefined } as const

export function isFlow(result: unknown): result is AsyncIterable<unknown> {
  return typeof result === 'object' && result !== null && Symbol.asyncIterator in result
}

/** Returns the result of a plain call. Throws `NODE_CONTROL` for a flow. */
export function refuseFlow<Result>(method: string, result: Result): Result {
  if (!isFlow(result)) return result
  end(result[Symbol.asyncIterator]())
  throw parameterFault(`"${method}" streams its results; use follow instead of call`)
}

/**
 * Runs a method until it first waits, and rejects if it has failed by then. The result of a method
 * that does not stream is the only value. The signal that `run` gets aborts when the flow ends in
 * any way, and the reader does not wait for a method that ignores it.
 */
export async function begin(
  signal: AbortSignal | undefined,
  run: (signal: AbortSignal) => Promise<unknown>,
): Promise<Begun> {
  signal?.throwIfAborted()
  const stop = new AbortController()
  let iterator: AsyncIterator<unknown> | undefined
  let waiting: PromiseWithResolvers<IteratorResult<unknown>> | undefined
  const close = () => {
    signal?.removeEventListener('abort', close)
    stop.abort(signal?.reason)
    if (signal?.aborted) waiting?.reject(signal.reason)
    else waiting?.resolve(ended)
    if (iterator !== undefined) end(iterator)
    iterator = undefined
  }
  signal?.addEventListener('abort', close)
  let first: Promise<IteratorResult<unknown>> | undefined
  try {
    const result = await run(stop.signal)
    iterator = (isFlow(result) ? result : only(result))[Symbol.asyncIterator]()
    signal?.throwIfAborted()
    first = iterator.next()
    // A generator that throws before it waits has rejected already, and so wins.
    await Promise.race([first, undefined])
  } catch (error) {
    close()
    throw error
  }
  const flow: Begun = {
    [Symbol.asyncIterator]: () => flow,
    next: () => {
      if (iterator === undefined)
        return signal?.aborted ? Promise.reject(signal.reason) : Promise.resolve(ended)
      const own = Promise.withResolvers<IteratorResult<unknown>>()
      const read = first ?? iterator.next()
      ;[first, waiting] = [undefined, own]
      const give = (next: IteratorResult<unknown>) => {
        own.resolve(next)
        if (next.done === true) close()
      }
      read.then(give, (error) => {
        own.reject(error)
        close()
      })
      return own.promise
    },
    return: async () => {
      close()
      return ended
    },
  }
  return flow
}

async function* only(result: unknown): AsyncGenerator<unknown> {
  yield result
}

/** The caller has gone, so an error of the method's last lines reaches nobody. */
function end(iterator: AsyncIterator<unknown>): void {
  iterator.return?.().catch(() => {})
}
