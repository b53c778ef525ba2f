// Starts the thread of a client or a server.

import { isSea } from 'node:sea'
import { startThread } from '@myelin/base/system'
import { WorkThread } from '@myelin/base/work'
import type { CkksTasks, ThreadData } from './ckks/tasks.ts'
import { InferenceError } from './errors.ts'

export type CkksThread = Pick<WorkThread<CkksTasks>, 'run'> & AsyncDisposable

/** A thread that has ended starts again with the same data, and without keys. */
export function ckksThread(workerData: ThreadData): CkksThread {
  // A thread cannot open the files of a single executable, and SEAL loads its WebAssembly from one.
  if (isSea())
    throw new InferenceError(
      'INFERENCE_UNAVAILABLE',
      'the single executable has no encrypted inference; install myelin with npm or pip',
    )
  return new WorkThread<CkksTasks>(() =>
    startThread('ckks-thread', import.meta.url, { workerData }),
  )
}
