// The standard input of a guard. Whole models come through it, and a new buffer for each chunk would cost more in
// garbage collections than the masks do.

import { fstatSync } from 'node:fs'
import { Socket } from 'node:net'

const chunkBytes = 2 ** 20

/** Each chunk is good until the next one is asked for. */
export async function* pipedInput(signal: AbortSignal): AsyncGenerator<Uint8Array> {
  const kind = fstatSync(0)
  if (!kind.isFIFO() && !kind.isSocket()) {
    signal.addEventListener('abort', () => process.stdin.destroy(), { once: true })
    return yield* process.stdin
  }
  const buffer = new Uint8Array(chunkBytes)
  let next = Promise.withResolvers<number>()
  const callback = (bytes: number) => {
    next.resolve(bytes)
    return false
  }
  const options = { fd: 0, readable: true, writable: false, signal, onread: { buffer, callback } }
  const socket = new Socket(options)
  socket.on('error', () => {}).on('close', () => next.resolve(0))
  try {
    for (let bytes = await next.promise; bytes > 0; bytes = await next.promise) {
      next = Promise.withResolvers<number>()
      yield buffer.subarray(0, bytes)
      if (socket.destroyed) return
      socket.resume()
    }
  } finally {
    socket.destroy()
  }
}
