// Lets one process at a time open the files of a replica. Commands open a home for a moment each, so
// a process waits for one that has only just taken the lock, and not for one that keeps it.

import { statSync, utimesSync } from 'node:fs'
import { type Clock, sleep } from '@myelin/base'
import { lockBeside } from '@myelin/storage'
import { lockHeldMs, lockLookMs, lockWaitMsMax } from './limits.ts'

export interface ReplicaLockOptions {
  readonly clock: Clock
  readonly signal: AbortSignal
  /** The error if another process keeps the lock. */
  inUse(cause: unknown): Error
}

const sqliteBusy = 5

/** The lock lies beside the folder, so that it also covers making and moving it. */
export async function lockReplica(
  folder: string,
  { clock, signal, inUse }: ReplicaLockOptions,
): Promise<Disposable> {
  const path = `${folder}.lock`
  const startMs = clock.monotonicMs()
  for (let looks = 0; ; looks += 1) {
    signal.throwIfAborted()
    try {
      using taken = new DisposableStack()
      taken.use(lockBeside(folder, (cause) => cause as Error))
      const now = new Date(clock.wallMs())
      utimesSync(path, now, now)
      return taken.move()
    } catch (cause) {
      if ((cause as { readonly errcode?: number }).errcode !== sqliteBusy) throw cause
      // At the first looks, the holder may not have written its time yet.
      const isKept = looks > 5 && Math.abs(clock.wallMs() - statSync(path).mtimeMs) > lockHeldMs
      if (isKept || clock.monotonicMs() - startMs > lockWaitMsMax) throw inUse(cause)
    }
    await sleep(clock, lockLookMs, signal)
  }
}
