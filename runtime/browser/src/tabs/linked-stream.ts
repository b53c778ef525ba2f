// A stream of a session, for a tab that does not hold the home.

import {
  bytesOfChunk,
  readableOf,
  SessionError,
  type SessionStream,
  writableOf,
} from '@myelin/session'
import { streamBytesMax } from './limits.ts'

type Passed = 'drained' | 'delivered' | 'closed' | 'expect' | 'finish' | 'reset' | 'stop'

export type OfferedStream = Pick<SessionStream, 'id' | 'type' | Passed> & {
  /** Resolves when the stream has room for more. */
  write(bytes: Uint8Array): Promise<void>
  next(): Promise<IteratorResult<Uint8Array>>
  dispose(): Promise<void>
}

export function offerStream(stream: SessionStream): OfferedStream {
  const chunks = stream[Symbol.asyncIterator]()
  return {
    id: stream.id,
    type: stream.type,
    write: async (bytes) => (stream.write(bytes) ? undefined : await stream.drained()),
    next: () => chunks.next(),
    drained: () => stream.drained(),
    delivered: () => stream.delivered(),
    closed: () => stream.closed(),
    expect: () => stream.expect(),
    finish: () => stream.finish(),
    reset: (code) => stream.reset(code),
    stop: (code) => stream.stop(code),
    dispose: () => stream[Symbol.asyncDispose](),
  }
}

/** It has the members of `SessionStream` that are meant for programs. */
export function linkedStream(far: OfferedStream): SessionStream {
  let queuedBytes = 0
  let failure: unknown
  let lastWrite: Promise<void> | undefined
  const { next, dispose, ...passed } = far
  const endWriting = (): void => {
    const message = 'the stream is finished or reset; open another one'
    failure ??= new SessionError('SESSION_STREAM_STATE', message, { kind: 'usage' })
  }
  const sink = {
    write: (chunk: Uint8Array | string): boolean => {
      const bytes = bytesOfChunk(chunk)
      if (failure !== undefined) throw failure
      queuedBytes += bytes.length
      lastWrite = far.write(bytes).finally(() => (queuedBytes -= bytes.length))
      lastWrite.catch((error: unknown) => (failure ??= error))
      return queuedBytes < streamBytesMax
    },
    drained: (): Promise<void> => Promise.all([lastWrite, far.drained()]).then(() => {}),
    delivered: far.delivered,
    finish: (): void => {
      endWriting()
      far.finish()
    },
    reset: (code?: number): void => {
      endWriting()
      far.reset(code)
    },
  }
  const stream = {
    ...passed,
    ...sink,
    get queuedBytes(): number {
      return queuedBytes
    },
    readable: readableOf(next, () => far.stop()),
    writable: writableOf(sink),
    [Symbol.asyncIterator]: (): AsyncIterator<Uint8Array> => ({
      next: () => next(),
      return: async () => ({ done: true, value: void far.stop() }),
    }),
    [Symbol.asyncDispose]: dispose,
  }
  return stream as Partial<SessionStream> as SessionStream
}
