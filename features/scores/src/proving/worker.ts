// Starts the thread of score-thread.ts.

import { startThread } from '@myelin/base/system'
import { WorkThread } from '@myelin/base/work'
import type { ProvingStage, ScoreTasks } from './tasks.ts'

export type ScoreWorker = Pick<
  WorkThread<ScoreTasks, ProvingStage>,
  'run' | typeof Symbol.asyncDispose
>

export function scoreWorker(): ScoreWorker {
  return new WorkThread<ScoreTasks, ProvingStage>(() =>
    startThread('score-thread', import.meta.url, {}),
  )
}
