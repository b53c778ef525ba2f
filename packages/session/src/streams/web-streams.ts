// The directions of a stream as web streams (WHATWG Streams), which `pipeline` of Node.js takes too.
// Making one has no effect on the stream, because `pipeline` looks at both and may use only one.

import { bytesOfChunk } from './stream-chunk.ts'

interface Sink {
  write(bytes: Uint8Array): boolean
  drained(): Promise<void>
  finish(): void
  delivered(): Promise<void>
  reset(): void
}

export function readableOf(
  next: () => Promise<IteratorResult<Uint8Array>>,
  cancel: () => void,
): ReadableStream<Uint8Array> {
  return new ReadableStream<Uint8Array>(
    {
      pull: async (controller) => {
        const { done, value } = await next()
        if (done) controller.close()
        else controller.enqueue(value)
      },
      cancel,
    },
    { highWaterMark: 0 },
  )
}

export function writableOf(sink: Sink): WritableStream<Uint8Array | string> {
  const abort = () => sink.reset()
  return new WritableStream({
    // `abort` is called only after a pending write, which may wait for the peer.
    start: (controller) => controller.signal?.addEventListener('abort', abort),
    write: async (chunk) => {
      try {
        // The caller may reuse its buffer once this has resolved.
        if (!sink.write(new Uint8Array(bytesOfChunk(chunk)))) await sink.drained()
      } catch (error) {
        abort()
        throw error
      }
    },
    close: () => {
      sink.finish()
      return sink.delivered()
    },
    abort,
  })
}
