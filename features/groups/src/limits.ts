// The limits of groups, with their units.

import { assert, kib, mib } from '@myelin/base'

/** Agents in one group. */
export const membersMax = 2_048

/** Groups of one agent. */
export const groupsMax = 1_024

/** Invitations without an answer: those to this agent, and those that it has sent. */
export const invitationsMax = 256
/** Invitations from one agent. */
export const invitationsPerAgentMax = 16
export const invitationLifetimeMs = 7 * 24 * 60 * 60_000
/** How long an invitation is kept at most, whatever its sender asks for, in ms. */
export const invitationLifetimeMsMax = 365 * 24 * 60 * 60_000
/** Welcomes that are taken for one acceptance. There is another whenever the last one was undone. */
export const welcomesMax = 64

/** The latest time that another member may claim: the end of ECMAScript's `Date`, in Unix ms. */
export const timeMsMax = 8.64e15

/**
 * Past epochs that are kept to compare concurrent commits and to read late messages. Older ones are
 * wiped.
 */
export const epochsKeptMax = 64
/** The leaves of all kept epochs together, so that fewer epochs are kept for large groups. */
export const leavesKeptMax = 16_384
/** How long an epoch is kept at most, in ms. */
export const epochKeptMs = 10 * 60_000

/** Steps that a sender's ratchet may skip for messages that never arrived. */
export const ratchetStepsMax = 10_000

/** Epochs whose names are remembered, to find out where members have parted. */
export const lineageLengthMax = 256
export const rankBytesMax = 128
export const lineageBytesMax = 64 * kib
/** The signed commits of those epochs that a group keeps as the proof of its branch, in bytes. */
export const historyBytesMax = 6 * mib
/** Waiting commits that are tried to see whether a rival branch has caught up. */
export const rivalCommitsMax = 64
/**
 * How long a frame of an unknown epoch waits for the commit that begins it, in ms. Then its sender
 * is asked where the two have parted.
 */
export const strayMs = 30_000
/** Before that, so many members are asked for the commit itself, at this interval in ms. */
export const commitHelpersMax = 3
export const commitWaitMs = 10_000
/** How long it is remembered that a member was asked, in ms. */
export const answerMs = 10 * strayMs

/**
 * When a member leaves, the others remove it in turn: each waits this much longer than the one
 * before, in ms.
 */
export const departureStepMs = 5_000

/** Frames of unknown epochs: their number and their bytes. */
export const waitingFramesMax = 1_024
export const waitingBytesMax = 32 * mib

/** Message ids that are remembered, so that no message is delivered twice. */
export const seenMessagesMax = 4_096

/** Receipts in one frame, and how long the first waits for others, in ms. */
export const receiptsMax = 256
export const receiptDelayMs = 1_000
/** How often a member is asked for missing receipts, in ms. It doubles while there is no answer. */
export const inquiryMs = 15_000
export const inquiryMsMax = 24 * 60 * 60_000
/** Own messages that are kept for members that have not confirmed them, and their bytes. */
export const copiesMax = 1_024
export const copyBytesMax = 32 * mib
/** Own messages whose ids are kept for the same reason, and the sum of their readers. */
export const unconfirmedMax = 16_384
export const unconfirmedReadersMax = 512 * membersMax
/** How long they are kept, in ms: as long as mail waits, or a day if no receipt can be expected. */
export const unconfirmedMs = 30 * 24 * 60 * 60_000
export const unconfirmableMs = 24 * 60 * 60_000
/** Messages that are resent to single members before their sender begins another epoch. */
export const resentPerEpochMax = 2_048
/** Messages of others whose ids are kept for their other readers, and the sum of those readers. */
export const forwardedMax = 4_096
export const forwardedReadersMax = 128 * membersMax
/** How long their sender has to deliver them by itself, in ms. Then they are offered. */
export const forwardDelayMs = 2_000
/** Readers that get an offer at one time, and the bytes that one answer gets forwarded. */
export const offersMax = 16
export const forwardBatchBytesMax = 4 * mib
/** A sender names the readers that it still waits for if they are so few, after this delay in ms. */
export const awaitedReadersMax = 16
export const awaitedDelayMs = 250
/** Senders whose last messages a message names as its predecessors. */
export const predecessorsMax = 16
/** Messages that wait for their predecessors, their bytes, and for how long without progress, in ms. */
export const heldMax = 1_024
export const heldBytesMax = 32 * mib
export const heldMs = 15_000
/** How long a predecessor may take before it is requested, in ms. */
export const heldRequestMs = 250
/** Undelivered messages that a group lists, and how long its health shows one, in ms. */
export const gapsMax = 256
export const gapShownMs = 24 * 60 * 60_000

/** Older amendments of the charter that a group keeps to prove a removal, in bytes. */
export const amendmentsBytesMax = 1 * mib
/** The latest amendments that a new member gets for the same purpose, in bytes. */
export const inheritedBytesMax = 48 * kib
/** How often an agent is notified at most that it was removed, or that its group was renewed, in ms. */
export const noticeMs = 10_000
/** Up to this size, members that have moved to a renewed group keep messages for those that have not. */
export const repeatedMembersMax = 64
/** How long a vote for a new admin counts, in ms. */
export const adminVoteMs = 7 * 24 * 60 * 60_000

/** How long a member warns that its group may have split, in ms. */
export const rivalShownMs = 7 * 24 * 60 * 60_000

/** Messages that wait for a reader. If there are more, the oldest is deleted. */
export const unreadMessagesMax = 4_096

export const groupNameBytesMax = 128
export const invitationTextBytesMax = 1_024
export const messageTypeBytesMax = 64
export const messageBytesMax = 1 * mib
/** Size of a frame with the tree of a full group, in bytes. */
export const frameBytesMax = 15 * mib

export const adminsMax = 64
/**
 * Removed agents that a group remembers. Each commit that changes the charter contains them, with
 * 32 bytes each.
 */
export const removedMax = 1_024
/** Proposals that are open at the same time, and choices of one proposal. */
export const ballotsMax = 256
export const choicesMax = 16
export const choiceBytesMax = 256
export const questionBytesMax = 4 * kib
export const voteDeadlineMs = 300_000
/** How much earlier than its deadline a vote may be closed, for clocks that differ, in ms. */
export const voteSkewMs = 10_000

assert(messageBytesMax < frameBytesMax, 'a message must fit a frame')
assert(commitWaitMs < strayMs, 'a member asks for commits before it skips their epochs')
assert(receiptDelayMs < inquiryMs, 'a receipt leaves before it is asked for')
assert(receiptDelayMs + awaitedDelayMs < forwardDelayMs, 'a delivered message is not offered')
assert(2 * resentPerEpochMax < ratchetStepsMax, 'members can skip what is resent to others')
assert(adminsMax <= membersMax, 'there are no more admins than members')
assert(lineageLengthMax * (18 + rankBytesMax) <= lineageBytesMax, 'a lineage must fit its field')
assert(2 * historyBytesMax < frameBytesMax, 'a proof must leave room for the tree in a frame')
/** Dead letters of a group. Beyond that, the oldest is deleted. */
export const deadLettersMax = 256
/** The pause before a message comes again that a handler has failed, in ms. It doubles each time. */
export const failedPauseMs = 200
