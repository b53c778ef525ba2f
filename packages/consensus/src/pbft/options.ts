// The settings of a PBFT node, which have to be the same on all members. Times are counted in ticks, whose
// length the caller chooses.

import { assert, mib } from '@myelin/base'

export interface PbftOptions {
  /** Sequence numbers from one checkpoint to the next. */
  readonly checkpointEvery: number
  /** Sequence numbers after the last stable checkpoint that can be in use. */
  readonly window: number
  /** Batches that a primary has in flight. Requests that come meanwhile form the next batch. */
  readonly openMax: number
  readonly batchRequestsMax: number
  /** Bytes of all commands of a batch. */
  readonly batchBytesMax: number
  /** How long a request may wait before its primary is replaced. Doubles with each view that fails. */
  readonly viewTimeoutTicks: number
  /** How often members that wait for something tell the others what they have. */
  readonly statusTicks: number
}

export const pbftDefaults: PbftOptions = {
  checkpointEvery: 128,
  window: 256,
  openMax: 4,
  batchRequestsMax: 1024,
  batchBytesMax: mib,
  viewTimeoutTicks: 20,
  statusTicks: 5,
}

export function checkPbftOptions(options: PbftOptions): void {
  assert(
    options.window >= 2 * options.checkpointEvery,
    'window must hold two checkpoints, or the cluster waits for each of them',
  )
  assert(
    options.statusTicks < options.viewTimeoutTicks,
    'statusTicks must be below viewTimeoutTicks',
  )
  assert(options.openMax > 0, 'openMax must be above 0')
}
