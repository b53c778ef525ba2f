// The time in which a cluster has the same members is an epoch. One begins after the batch that has changed them, on all
// members alike. Its views have numbers of their own, so what was said in an earlier epoch counts in no later one.

import type { NodeId } from '../raft/membership.ts'
import type { PbftMessage } from './messages.ts'

export interface Epoch {
  /** 0 for the founders. */
  readonly number: number
  readonly members: readonly NodeId[]
  /** The sequence number after which it begins. */
  readonly start: number
}

/** A view takes at least as long as the timeout of the members, so no epoch sees as many. */
const viewsPerEpoch = 2 ** 32

export function firstViewOf({ number }: Pick<Epoch, 'number'>): number {
  return number * viewsPerEpoch
}

export function epochOf(view: number): number {
  return Math.floor(view / viewsPerEpoch)
}

/** The epoch in which a message was sent, if that matters. */
export function epochIn(message: PbftMessage): number | undefined {
  switch (message.kind) {
    case 'propose':
    case 'commit':
    case 'status':
    case 'suspect':
      return epochOf(message.view)
    case 'prepare':
    case 'checkpoint':
      return epochOf(message.vote.view)
    case 'view-change':
      return epochOf(message.change.view)
    case 'new-view':
      return epochOf(message.newView.view)
    case 'stable':
      return epochOf(message.certificate.view)
    default:
      return undefined
  }
}
