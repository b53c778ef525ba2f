// Dials several addresses of a peer as browsers do (Happy Eyeballs, RFC 8305): each address has a
// head start over the next, and the first that answers is taken. A dead address costs a quarter of
// a second instead of a timeout, and a near address wins over a distant one.

import type { Clock, Timer } from '@myelin/base'
import type { ByteStream } from '@myelin/transport'
import { dialHeadStartMs } from './limits.ts'

export interface Answer {
  readonly address: string
  readonly stream: ByteStream
}

export interface CallOptions {
  readonly clock: Clock
  readonly signal: AbortSignal
  dial(address: string, options: { readonly signal: AbortSignal }): Promise<ByteStream>
  /** Called when an address has not answered. */
  failed(address: string, error: unknown): void
}

/**
 * Resolves with undefined if none answers. When one has answered, the other attempts end. Rejects
 * with the reason of the signal.
 */
export async function firstAnswer(
  addresses: readonly string[],
  { clock, signal, dial, failed }: CallOptions,
): Promise<Answer | undefined> {
  signal.throwIfAborted()
  const stop = new AbortController()
  const either = AbortSignal.any([signal, stop.signal])
  const { promise, resolve, reject } = Promise.withResolvers<Answer | undefined>()
  let [next, underWay] = [0, 0]
  let timer: Timer | undefined
  const call = async (address: string) => {
    try {
      const stream = await dial(address, { signal: either })
      // Two addresses may answer at the same time.
      if (either.aborted) stream.destroy()
      else {
        stop.abort()
        resolve({ address, stream })
      }
    } catch (error) {
      if (!either.aborted) failed(address, error)
    }
    underWay -= 1
    if (!either.aborted) callNext()
  }
  const callNext = () => {
    timer?.cancel()
    const address = addresses[next]
    if (address === undefined) {
      if (underWay === 0) resolve(undefined)
      return
    }
    next += 1
    underWay += 1
    timer = clock.setTimer(dialHeadStartMs, callNext)
    void call(address)
  }
  const abort = () => reject(signal.reason)
  signal.addEventListener('abort', abort, { once: true })
  callNext()
  try {
    return await promise
  } finally {
    timer?.cancel()
    signal.removeEventListener('abort', abort)
  }
}
