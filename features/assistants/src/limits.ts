// All limits of this package.

import { assert, kib, mib } from '@myelin/base'

/** The text of one letter, in UTF-8. */
export const letterTextBytesMax = 128 * kib
/** The subject of a letter, in UTF-8. */
export const subjectBytesMax = 200
/** One answer that a question offers. */
export const choiceBytesMax = 200
/** The answers that a question offers. */
export const choicesMax = 8
/** Where an assistant works, such as the name of a repository. */
export const projectBytesMax = 200
/** What an assistant says that it is doing. */
export const taskBytesMax = 300
/** An answer of a tool, in UTF-8. A token has at least one byte, and clients take 25,000 tokens. */
export const answerBytesMax = 20_000
/** The letters in one answer. The rest of it names those that were left out. */
export const lettersInAnswerBytesMax = 16_000
/** The text in one part of a letter, with its frame. */
export const letterPartBytesMax = 13_000
/** Recipients of one letter to a project. */
export const projectLettersMax = 50
/** An assistant that has been away for longer is not listed, and gets no letter to its project, in ms. */
export const colleagueAwayMsMax = 24 * 3_600_000
/** Letters that assistants may send because of each other before a person has to agree. */
export const hopsMax = 30
/** Letters of one chain that leave one machine before a person has to agree. */
export const chainLettersMax = 100
/** Letters from one assistant to another within `pairMs` before a person has to agree. */
export const pairLettersMax = 60
/** The time over which letters of a pair are counted, in ms. */
export const pairMs = 10 * 60_000
/** How long a letter that an assistant has read counts as the cause of what it sends, in ms. */
export const causeMs = 30 * 60_000
/** The longest lease, in ms. */
export const leaseMsMax = 4 * 3_600_000
/** Leases that one machine keeps. */
export const leasesMax = 10_000
/** The length of a path pattern of a lease. */
export const patternBytesMax = 300
/** The paths that the braces of one pattern stand for. */
export const alternativesMax = 16
/** A folder, or a path as it is written, before it counts from the top of its project. */
export const pathBytesMax = 4 * kib
/** Assistants of one machine. */
export const rosterEntriesMax = 1000
/** Leases that a machine tells others about. */
export const leasesToldMax = 1000
/** Unread letters of one assistant. Later letters are refused. */
export const unreadMax = 10_000
/** Letters of a stranger that wait until a person has accepted the sender. */
export const heldMax = 100
/** Statements that a process remembers after it has checked them. */
export const statementsKnownMax = 4096
/** The name of an assistant, a machine, an owner or a client. */
export const nameBytesMax = 64
/** An address, or the name of the holder of a lease. */
export const addressBytesMax = 200
/** A signed statement with its envelope. */
export const statementBytesMax = 2 * kib
/** A signed letter with its envelope. */
export const letterBytesMax = letterTextBytesMax + 8 * kib
/** Letters that one call names. */
export const idsMax = 1000
/** How far the clock of another machine may be ahead, in ms. */
export const clockSkewMsMax = 3_600_000
/**
 * Fencing numbers follow the time in ms. One that is further ahead than this does not raise the
 * numbers of this machine.
 */
export const fenceFollowedMsMax = clockSkewMsMax
/** A fencing number that is further ahead of the time than this is a lie or damage, in ms. */
export const fenceAheadMsMax = 48 * 3_600_000
/** A machine that keeps this many leases grants no further ones to other owners. */
export const leasesForOthersMax = 500
/** Machines that a survey of leases, or their record in a cluster, names. */
export const surveyedMax = 1000
/** Machines of owners that are not accepted. The one that was silent for longest makes room. */
export const strangersMax = 64
/** Assistants, and leases, that are remembered of such a machine. */
export const strangerEntriesMax = 100
/** Letters of all strangers together that wait. */
export const heldInAllMax = 2000
/** Owners that invitations have brought, refused ones included. */
export const colleaguesMax = 100
/** Machines of one owner in a team. The one that has been silent for longest makes room. */
export const machinesOfOwnerMax = 20
/** Machines of colleagues whose removal is remembered. */
export const removedMachinesMax = 1000
/** Addresses that a machine tells its team. */
export const noteAddressesMax = 10
/** One such address. */
export const noteAddressBytesMax = 128

assert(
  letterPartBytesMax + subjectBytesMax + choicesMax * choiceBytesMax + kib <
    lettersInAnswerBytesMax,
  'a part must fit an answer with the head of its letter',
)
assert(projectLettersMax < chainLettersMax, 'one letter to a project must not count as a circle')
assert(leasesForOthersMax < leasesToldMax, 'other owners must not crowd own leases out of a roster')
assert(
  fenceFollowedMsMax < fenceAheadMsMax,
  'a number that was followed must be accepted by others',
)
assert(
  noteAddressesMax * noteAddressBytesMax + 700 < statementBytesMax,
  'the note of a machine must fit a statement',
)
assert(heldMax < heldInAllMax, 'one stranger must not take the room of all')
assert(
  (rosterEntriesMax + leasesToldMax) * (statementBytesMax + kib) < 8 * mib,
  'the largest roster must fit a message',
)
