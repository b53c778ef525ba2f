// The limits of a member.

import { kib, mib } from '@myelin/base'

const dayMs = 86_400_000

export const membersMax = 16
/** Shared keys of one authority, one for each generation of an issuer. */
export const keysMax = 64
/** Approvals that have not expired. */
export const approvalsMax = 1024
/** Requests of one peer that wait for the operator, and of all peers. */
export const waitingOfPeerMax = 64
export const waitingMax = 256
/** Revocations that a member keeps. A root may add more, so that it can still revoke an issuer. */
export const revocationsMax = 4096
export const rootRevocationsMax = revocationsMax + 256
/** Bytes of a call between members, or of its answer. */
export const callBytesMax = mib
/** Bytes of a request for approval. */
export const requestBytesMax = 16 * kib
/** How long a member has for an answer, in ms. */
export const answerMs = 10_000
/** Signatures between their two rounds, and how long each may stay there, in ms. */
export const roundsMax = 64
export const roundMs = 3 * answerMs
/** How long a dealer has to send its subshares, which come with all revocations, in ms. */
export const subsharesMs = 300_000
/** How long a member has to fetch and check all subshares, and how long dealers keep them, in ms. */
export const changeMs = 2 * subsharesMs
/** The longest lifetimes of certificates that members sign. */
export const leafLifetimeMsMax = 825 * dayMs
export const issuerLifetimeMsMax = 30 * 365 * dayMs
/** How long a health report waits for members, and how long a failed probe counts, in ms. */
export const probeMs = 1000
export const probeKeptMs = 5000
/** Probes repeat a handshake that a certificate has failed at growing intervals, because many raise an alarm. */
export const refusedProbeMsMax = 120_000
/** PBFT tolerates one faulty member from this many on. */
export const clusterMembersMin = 4
/** A page of the log of a replicated register ends after this many blocks, or this many bytes. */
export const pageBlocksMax = 1000
export const pageBytesMax = 4 * mib
/** Blocks that a member deletes concurrently after a snapshot. */
export const deletesAtOnceMax = 64
/** An overwritten log goes on this much later, which is more than any other replica is ahead. */
export const indexesSkipped = 1_000_000
