// The limits of this package.

import { assertLimits, kib, mib } from '@myelin/base'

/** Nodes of a cluster, with learners. */
export const nodesMax = 1024

/** Bytes of the name of a node or a read. */
export const textBytesMax = 255

/** Bytes of one proposal. */
export const entryBytesMax = 8 * mib

/** Bytes of the proposals of one turn that enter the log together. */
export const proposalGroupBytesMax = 256 * kib
/** With so many of a member's proposals in flight, further ones wait a moment for each other. */
export const gatherFromProposals = 64

/** Bytes of a proposal above which it is large, and smaller ones may pass it. */
export const largeProposalBytes = 64 * kib

/** Bytes of small proposals, and again of large ones, from which a member holds further ones back. */
export const windowBytes = 4 * mib

/** What a proposal counts for there at least, which bounds their number. */
export const proposalBytesMin = 2 * kib

/** The slowest link for which a proposal gets the time that it needs, in bytes per ms. */
export const slowLinkBytesPerMs = 32

/** Ticks after which a proposal that may be lost is made again, and its bytes that add one more. */
export const retryTicks = 20
export const repeatBytesPerTick = 100 * kib

/** Ticks for which a large message can hold up heartbeats: a session has 256 KiB in flight. */
export const delayTicks = 50

/** Bytes of the state for which a member may be silent one tick longer, up to `delayTicks`. */
export const stateBytesPerTick = 2 * mib

/** Ticks between two messages that show a slow link, up to so many after a large message. */
export const burstTicks = 4
export const largeMessageTicks = 100

/** Bytes of the entries with which a leader finds out what a follower has. */
export const probeBytesMax = 64 * kib

/** How long a leader waits for further entries that would tell followers of a commit, in ms. */
export const commitNoticeMs = 2

/** Entries in one message. */
export const entriesMax = 1_000_000

/** Bytes of a state of PBFT, which is held in memory and sent in one piece. Raft sends twice as many. */
export const snapshotBytesMax = 256 * mib

/** Bytes of the log that are kept at least before a snapshot replaces them. */
export const logBytesMax = 16 * mib

/** What an entry takes in the log besides its content, in bytes. */
export const entryOverheadBytes = 22

/** Entries that stay in the log behind a snapshot, for followers that are a little late. */
export const entriesKept = 1000

/** Proposals whose results are remembered, so that a repeated one has no second effect. */
export const resultsRemembered = 10_000

/** Bytes of a result that is remembered. */
export const resultBytesMax = 64 * kib

/** Terms by which a message can be ahead of its receiver. More would use up the numbers. */
export const termStepMax = 2 ** 32
/** The latest term with which a replica begins that has no members, and so no term to compare. */
export const firstTermMax = 2 ** 52

/** Terms that a replica may have seen since its backup. */
export const termsSkipped = 1_000_000

/** Levels of a command of the store, which has to fit into a snapshot with some more around it. */
export const commandDepthMax = 24

/** Decisions that a store keeps after they were made. */
export const decisionsKept = 1000

/** The latest time of a store, in ms. Beyond it, adding a duration would soon not be exact. */
export const storeTimeMsMax = 2 ** 52

/** How long a lock or vote can last without a renewal, in ms, where members may lie: a week. */
export const termMsMax = 7 * 86_400_000

/** What is left of a lock or vote, in ms, whose duration was lost in a time beyond the latest. */
export const lostTermMs = 10_000

/** Characters of the name of a lock or decision, and of an owner, where members may lie. */
export const storeNameLengthMax = 4096

/** Bytes of all keys and values where members may lie, so that a snapshot can always be read. */
export const valuesBytesMax = 160 * mib

/**
 * Bytes of all keys and values with Raft, and of the decisions that are kept. Its leader checks them
 * before a command enters the log, so what is in the log already can exceed them.
 */
export const raftValuesBytesMax = 256 * mib
export const raftDecisionsBytesMax = 64 * mib

/** Keys that a store sorts or writes into a snapshot before it pauses, and the bytes that it writes. */
export const keysPerStep = 4096
export const bytesPerStep = 8 * mib

/** Sorted keys that stand in one array. */
export const keysPerBlock = 512

/** Bytes of one member's locks and open proposals there, and again of its decisions that are kept. */
export const memberBytesMax = 8 * mib

/** Characters of the name of a list of grants, and of an agent in it. */
export const grantNameLengthMax = 64
/** Lists of grants that one member can create. */
export const grantListsOfMemberMax = 16
/** Agents in all lists that one member has created. They take about 1 MiB of a snapshot. */
export const grantsOfMemberMax = 16_384

/** What a lock or decision counts for at least, which bounds their number. */
export const termBytesMin = 2 * kib

/** Locks and votes whose end a member reports in one command. */
export const endsReportedMax = 4096

assertLimits(termsSkipped < termStepMax, 'the others must accept the term of a restored replica')
assertLimits(storeTimeMsMax + 2 * termMsMax < 2 ** 53, 'the end of a lock must be an exact number')
assertLimits(
  valuesBytesMax + 4 * 2 * memberBytesMax < snapshotBytesMax,
  'four members that take all their room must leave a snapshot that can be read',
)
assertLimits(
  raftValuesBytesMax + 2 * raftDecisionsBytesMax < 2 * snapshotBytesMax,
  'a full cluster of Raft, with as much again as its decisions under way, must fit into a stream',
)
assertLimits(3 * storeNameLengthMax < resultBytesMax, 'a result must have room for an owner')

/** More entries than a cluster can have made that a survivor or a backup lacks. */
export const revisionsSkipped = 2 ** 36

/** More entries than a cluster makes in a ms. Times the clock, it is a safe integer until the year 2255. */
export const revisionsPerMs = 1000

/** The highest fence to which a restore can raise a cluster. It is half of the safe integers. */
export const fenceFloorMax: number = 2 ** 52
