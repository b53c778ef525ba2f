// Links and streams whose other end is the test.

import { PassThrough } from 'node:stream'
import { type Link, pipeLink } from '../src/link.ts'
import type { SessionStream } from '../src/stream-link.ts'

export function linkPair(): [Link, Link] {
  const [there, back] = [new PassThrough(), new PassThrough()]
  return [pipeLink(back, there), pipeLink(there, back)]
}

/** They hold any amount, so only a link's own window makes a writer wait. */
export function streamPair(): [SessionStream, SessionStream] {
  const pipe = () => new PassThrough({ objectMode: true }).on('error', () => {})
  const end = (input: PassThrough, output: PassThrough) =>
    ({
      [Symbol.asyncIterator]: () => input[Symbol.asyncIterator](),
      write: (bytes: Uint8Array) => output.writable && output.write(bytes),
      finish: () => output.end(),
      reset: () => output.destroy(new Error('reset')),
      stop() {},
      drained: async () => {},
      closed: () => new Promise((_, reject) => input.on('error', reject)),
    }) as unknown as SessionStream
  const [there, back] = [pipe(), pipe()]
  return [end(back, there), end(there, back)]
}
