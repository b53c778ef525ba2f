// What a member of PBFT keeps on disk, and how it gets its state back from that after a restart.

import type { EpochStates } from './epoch-states.ts'
import { firstViewOf } from './epochs.ts'
import type { PbftRecord } from './messages.ts'
import type { ReplicatedState } from './replicated-state.ts'
import type { RequestIntake } from './request-intake.ts'

export interface RestoredParts {
  readonly epochs: EpochStates
  readonly requests: RequestIntake
  readonly state: ReplicatedState
}

export function* recordsOf(epochs: EpochStates, requests: RequestIntake): Generator<PbftRecord> {
  yield requests.record
  yield* epochs.records()
  yield* epochs.now.checkpoints.records()
  yield* epochs.now.views.records()
  yield* epochs.now.agreement.records(epochs.now.checkpoints.savedSequence)
}

/** The records have to come in the order in which they were saved. */
export function restoreRecords(records: Iterable<PbftRecord>, parts: RestoredParts): void {
  const { epochs, requests, state } = parts
  let begun: PbftRecord | undefined
  for (const record of records) {
    if (record.kind === 'numbers') requests.restore(record.upTo)
    else if (record.kind === 'succession') {
      begun = undefined
      epochs.restore(record.succession)
    } else if (record.kind === 'view') epochs.now.agreement.leave(record.view)
    else if (record.kind === 'new-view') begun = record
    else if (record.kind === 'state' || record.kind === 'stable') {
      epochs.now.checkpoints.restore(record)
      if (record.kind === 'state') state.restore(record.vote.sequence, record.state)
    } else epochs.now.agreement.restore(record)
  }
  const { agreement, checkpoints, epoch, views } = epochs.now
  agreement.settle(checkpoints.low, checkpoints.savedSequence)
  if (agreement.view === firstViewOf(epoch)) agreement.isActive = true
  // Own votes come first: the view must not begin with others.
  if (begun?.kind === 'new-view' && begun.newView.view >= agreement.view) views.enter(begun.newView)
}
