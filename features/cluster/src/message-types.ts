// The messages of clusters, and of decisions by gossip.

import { checks, type MessageType, schemaType } from '@myelin/wire'

/** The message type, and the type of the streams. */
export const clusterFrameType = 'cluster-frame'

export interface Proposal {
  readonly id: string
  readonly topic: string
  readonly value: Uint8Array
  /** How long the agents have to vote. A duration, because their clocks may differ. */
  readonly forMs: number
}

export interface CastVote {
  readonly id: string
  readonly isFor: boolean
  /** Only in the answer. */
  readonly isCounted?: boolean | undefined
}

/** A value that all agents get, so it has to be small. */
const valueBytesMax = 64 * 1024
const durationMsMax = 86_400_000

export const proposalType: MessageType<Proposal> = schemaType({
  name: 'cluster-proposal',
  schema: {
    id: checks.text(64),
    topic: checks.text(1024),
    value: checks.bytes(),
    forMs: checks.count,
  },
  relate: ({ value, forMs }) =>
    value.length > valueBytesMax || forMs > durationMsMax ? 'proposal_too_large' : undefined,
})

export const voteType: MessageType<CastVote> = schemaType({
  name: 'cluster-vote',
  schema: { id: checks.text(64), isFor: checks.flag, isCounted: checks.optional(checks.flag) },
})
