// The limits of an agent in a cluster.

import { kib, mib } from '@myelin/base'

/** How often an agent asks the members that it knows for their leader, at most, in ms. */
export const leaderQuestionMs = 1000

/** How often a member asks where it stands, in ms. */
export const rollMs = 2000

/** A member that was not heard for this long, in ms, counts as unreachable. */
export const silenceMs = 5000

/** How long the members get to find each other after a start, in ms. */
export const startGraceMs = 10_000

/** An election ends within this time, in ms. */
export const electionMs = 3000

/** How long an agent waits for the members to say where they stand, in ms. */
export const answersMs = 2000

/** An agent that is to be added and says nothing for this long, in ms, is not added. */
export const newcomerSilenceMs = 10_000

/** How long one that answers gets to catch up, in ms, besides the time for the values to travel. */
export const catchUpMs = 60_000

/** The longest pause between two questions to it, in ms. */
export const newcomerAskMs = 250

/** How long a member gets to take over the lead, in ms. */
export const transferMs = 10_000

/** Bytes of large frames that wait for one member. Raft has at most half as many in progress. */
export const laneBytesMax = 144 * mib

/** How long after a large frame heartbeats and votes still get the highest priority, in ms. */
export const busyLaneMs = 60_000

/** After a periodic frame, its link rests this many times as long as the frame took. */
export const periodicRestFactor = 3
/** The rest is no longer than a link of so many bytes per ms needs, since the frame may have been lost. */
export const periodicBytesPerMs = 8
/** A large frame of PBFT is not repeated before a link of so many bytes per ms has carried it. */
export const repeatBytesPerMs = 128

/** Bytes of a frame above which its arrival over a far or slow link is confirmed. */
export const confirmedFrameBytes = 2 * kib

/** How often a member is told that data is still on its way there, in ms. */
export const noticeMs = 1000

/** The least time between two heartbeats over a far or slow link, in ms. Each costs about 500 bytes. */
export const farHeartbeatMs = 250

/** A member that lacks more entries is far behind. */
export const lagEntriesMax = 1000

/** How many removed members, and how many clusters that it has left by force, an agent remembers. */
export const rememberedMax = 64

/** The bytes of the latest changes that a member keeps for readers, and what each counts besides its key and value. */
export const changesKeptBytesMax = 16 * 2 ** 20
export const changeBytes = 150

/** How long a place in the queue of a lock outlasts its agent, in ms: the time of the lock, within these. */
export const placeMsMin = 1000
export const placeMsMax = 5000

/** Places whose agents leave a lock free for this long, in ms, are passed over. */
export const turnMs = 2 * placeMsMax

/** How often an agent asks for a lock whose time is half over when the answer comes. */
export const lockAsksMax = 3

/** Locks for which an agent remembers such places. */
export const passedQueuesMax = 64

/** How long after its time a proposer waits for the cluster to end a vote, in ms. */
export const voteEndMs = 8000

/** How often, and after how many ms, a command is sent again while the members show their versions. */
export const versionRetriesMax = 12
export const versionRetryMs = 250

/** How often the holder of a lock looks at its clocks, in ms. Timers stand still during a suspend. */
export const leaseLookMs = 250
/** How long the cluster gets to confirm a lock that is over only by the wall clock, in ms. */
export const leaseDoubtMs = 500
/** A wall clock that gains more than this between two looks has jumped, in ms. Less is rounding. */
export const clockJumpMsMin = 20

/** The locks that one row of a handover record names, and the rows of a record. Beyond them, rows are merged. */
export const rowLocksMax = 64
export const handoverRowsMax = 16
/** The locks of a handover record whose holders have not released them. The oldest are forgotten. */
export const openLocksMax = 256
/** How often a handover record is written again because other agents have changed it meanwhile. */
export const handoverWritesMax = 50
