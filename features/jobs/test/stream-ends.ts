// The streams of streams in memory, for tests that decide when bytes arrive.

import { AsyncQueue } from '@myelin/base'
import type { ByteStream } from '../src/rpc/rpc-stream.ts'

export interface StreamEnd extends ByteStream {
  readonly inbox: AsyncQueue<Uint8Array>
  /** Without a peer, what is written stays queued. */
  peer: StreamEnd | undefined
  queuedBytes: number
}

export function streamEnd(): StreamEnd {
  const inbox = new AsyncQueue<Uint8Array>(2 ** 24)
  const end: StreamEnd = {
    inbox,
    peer: undefined,
    queuedBytes: 0,
    write: (bytes) => {
      if (end.peer === undefined) end.queuedBytes += bytes.length
      else end.peer.inbox.push(bytes)
      return true
    },
    drained: () => new Promise(() => {}),
    finish: () => end.peer?.inbox.close(),
    reset: () => end.peer?.inbox.close(),
    stop: () => void inbox.return(),
    [Symbol.asyncIterator]: () => inbox,
  }
  return end
}

export function joinedEnds(): readonly [StreamEnd, StreamEnd] {
  const [one, other] = [streamEnd(), streamEnd()]
  one.peer = other
  other.peer = one
  return [one, other]
}
