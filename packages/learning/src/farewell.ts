// The last task of a training. It tells the workers that there will be no other, so that their programs can end.

import { type Clock, emptyBytes, withDeadline } from '@myelin/base'
import type { Coordinator } from '@myelin/fabric'

/** The kind of the last task. */
export const farewellKind = 'end'

/** A worker that has just sent its result asks for more within a round trip. One that hangs never does. */
const farewellMsMax = 3_000

/** Tells all workers that the training has ended, and waits a moment for those that have yet to ask for a task. */
export async function dismissWorkers(
  coordinator: Coordinator,
  round: number,
  { clock, signal }: { readonly clock: Clock; readonly signal: AbortSignal },
): Promise<void> {
  const task = { taskId: 'end', kind: farewellKind, round, parameters: {}, body: emptyBytes }
  const options = { clock, signal, timeoutMs: farewellMsMax, what: 'the workers' }
  // The training is complete, whoever has not heard it.
  await withDeadline(coordinator.dismiss(task), options).catch(() => {})
}
