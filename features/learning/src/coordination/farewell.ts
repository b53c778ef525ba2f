// The last task of a training. It tells the workers that there will be no other, so that their programs can end.

import { type Clock, utf8Encode, withDeadline } from '@myelin/base'
import type { Coordinator } from '@myelin/fabric'

/** The kind of the last task. */
export const farewellKind = 'end'
/** The kind of the last task of a training that cannot go on. */
export const failureKind = 'failed'

/** A worker that has just sent its result asks for more within a round trip. One that hangs never does. */
const farewellMsMax = 3_000

interface FarewellOptions {
  readonly clock: Clock
  readonly signal: AbortSignal
  /** Why the training cannot go on. The task then has the kind `failed`, and this text as its body. */
  readonly failure?: string
}

/** Tells all workers that the training has ended, and waits a moment for those that have yet to ask for a task. */
export async function dismissWorkers(
  coordinator: Coordinator,
  round: number,
  { clock, signal, failure }: FarewellOptions,
): Promise<void> {
  const kind = failure === undefined ? farewellKind : failureKind
  const task = { taskId: 'end', kind, round, parameters: {}, body: utf8Encode(failure ?? '') }
  const options = { clock, signal, timeoutMs: farewellMsMax, what: 'the workers' }
  // The training is complete, whoever has not heard it.
  await withDeadline(coordinator.dismiss(task), options).catch(() => {})
}
