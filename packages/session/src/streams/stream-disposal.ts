// What `await using` does to a stream that was not finished. Pure.
//
// Disposal cannot see whether its block has thrown, and a reader must not take a part for the whole.
// So the stream is reset, unless something else shows that its work is complete.

import { warnOnce } from '@myelin/base/options'

export interface StreamUse {
  /** `accepted` is a stream of the peer whose handler does not run. */
  readonly role: 'opener' | 'handler' | 'accepted'
  readonly hasWritten: boolean
  /** Whether a read has returned the clean end. */
  readonly hasReadEnd: boolean
  /** Whether the peer's bytes were not all read. */
  readonly isReadCut: boolean
  /** Whether a call still waits, which means that the disposal interrupts it. */
  readonly isAwaited: boolean
}

/** With `defer`, the return of the handler finishes the stream, and its exception resets it. */
export function disposalOf(use: StreamUse): 'finish' | 'reset' | 'defer' {
  if (use.role === 'opener') return use.hasReadEnd && !use.hasWritten ? 'finish' : 'reset'
  if (use.role === 'accepted' || use.isAwaited) return 'reset'
  return use.hasWritten || !use.isReadCut ? 'defer' : 'reset'
}

export function warnOfAbort(type: string): void {
  warnOnce(
    'STREAM_UNFINISHED',
    `a stream "${type}" was aborted; call finish before it is disposed of, or reset if you mean to abort it`,
  )
}
