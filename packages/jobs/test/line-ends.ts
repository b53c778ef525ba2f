// The streams of lines in memory, for tests that decide when bytes arrive.

import { AsyncQueue } from '@myelin/base'
import type { LineStream } from '../src/line/line.ts'

export interface LineEnd extends LineStream {
  readonly inbox: AsyncQueue<Uint8Array>
  /** Without a peer, what is written stays queued. */
  peer: LineEnd | undefined
  queuedBytes: number
}

export function lineEnd(): LineEnd {
  const inbox = new AsyncQueue<Uint8Array>(2 ** 24)
  const end: LineEnd = {
    ...{ inbox, peer: undefined, queuedBytes: 0 },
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

export function joinedEnds(): readonly [LineEnd, LineEnd] {
  const [one, other] = [lineEnd(), lineEnd()]
  one.peer = other
  other.peer = one
  return [one, other]
}
