// Starts the thread for BBS with its first task.

import { startThread } from '@myelin/base/system'
import { WorkThread } from '@myelin/base/work'
import type { BbsTasks } from './tasks.ts'

export type BbsThread = WorkThread<BbsTasks>

export function bbsThread(): BbsThread {
  return new WorkThread(() => startThread('bbs-thread', import.meta.url, { name: 'bbs' }))
}
