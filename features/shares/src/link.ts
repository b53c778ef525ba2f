// Bytes in both directions, with backpressure: a stream of a session, a socket, or the pipes of a process.

import { Socket } from 'node:net'
import type { Readable, Writable } from 'node:stream'
import { ChunkReader } from './chunk-reader.ts'
import { ShareError } from './errors.ts'

export interface Link {
  /** Its reads end cleanly only if the other side has finished. */
  readonly reader: ChunkReader
  /** Aborts when the link has broken or was aborted, also while nothing reads or writes. */
  readonly signal: AbortSignal
  /** Queues the bytes at once, and resolves when there is room for more. */
  write(chunk: Uint8Array | string): Promise<void>
  /** Ends this side's direction after what is queued. */
  finish(): void
  /** Finishes, and reads no more. */
  close(): void
  abort(): void
}

/** For both ends of a forwarded port. */
export const socketOptions = { allowHalfOpen: true, noDelay: true, keepAlive: true } as const

export function pipeLink(input: Readable, output: Writable): Link {
  const ended = new AbortController()
  for (const side of [input, output]) side.on('error', (error: Error) => ended.abort(error))
  return {
    reader: new ChunkReader(input.iterator({ destroyOnReturn: false })),
    signal: ended.signal,
    write: (chunk) =>
      new Promise((resolve, reject) => {
        if (output.write(chunk, (error) => (error ? reject(error) : resolve()))) resolve()
      }),
    finish: () => void output.end(),
    close: () => void output.end(() => input.destroy()),
    abort() {
      // A plain close would look like the end of the data. A socket that has begun to shut down cannot be reset.
      if (input instanceof Socket && input.remotePort && input.writable) input.resetAndDestroy()
      input.destroy()
      output.destroy()
      ended.abort(broken())
    },
  }
}

/** Copies both directions until both have ended. If one link breaks, it aborts the other. */
export async function splice(one: Link, other: Link): Promise<void> {
  const abort = () => {
    one.abort()
    other.abort()
  }
  const copy = async (from: Link, to: Link) => {
    for (let chunk = await from.reader.read(); chunk; chunk = await from.reader.read())
      await to.write(chunk)
    to.finish()
  }
  for (const { signal } of [one, other]) signal.addEventListener('abort', abort)
  await Promise.all([copy(one, other), copy(other, one)]).catch(abort)
  for (const { signal } of [one, other]) signal.removeEventListener('abort', abort)
  for (const link of [one, other]) link.close()
}

export function broken(cause?: unknown): ShareError {
  return new ShareError('SHARE_BROKEN', 'the connection has ended', cause)
}
