// How a node comes back whose disk has lost entries or votes that it had promised to keep.
//
// It cannot go on with an empty log: what it has confirmed may be committed with its help, and it could
// now vote for a candidate that lacks it, or vote twice in one term. So it says `lost` instead of
// confirming anything, and refuses all votes. Its leader counts it as absent, adds an empty entry to the
// log, and says `regained` when that entry is committed and the node has everything up to it on disk.
// Then the node counts again. That is safe:
//
// - The entry is committed by a majority without the node. Each majority with the node has another member
//   in common with that one.
// - A candidate of a later term that still relies on an earlier vote of the node needs the vote of such a
//   member, too, and does not get it. If that member had voted for the candidate first, it would have
//   refused the entry. With the entry, it refuses the candidate, whose log ends before that.
// - So whatever the node has confirmed before, and that can still be committed, stands before the entry in
//   the log of this leader, which the node has then.
// - In the term of the leader it votes no more, as if it had voted for itself.
//
// The entry must be made after the node has begun, so each life of it has a name.

import type { RaftLog } from './log.ts'
import type { NodeId } from './membership.ts'
import type { Draft, MessageOf, ReadId } from './messages.ts'

/** Stands in the saved state of a node that does not know for whom it has voted. */
export const unknownVote: NodeId = '?'

/** What a node that has lost its log says where another one would confirm or refuse entries. */
export function lostAnswer(
  log: RaftLog,
  { to, index, hint }: Pick<MessageOf<'append-answer'>, 'to' | 'index' | 'hint'>,
  life: ReadId,
): Draft {
  // What is committed is the same in all logs.
  return { kind: 'lost', to, life, index: hint === undefined ? index : log.committed }
}

/** The most earlier lives of a node that a leader remembers. */
export const livesKept = 16

/** What a leader knows about a node that has lost its log. */
export interface Regaining {
  readonly life: ReadId
  /** Lives that the leader has heard of before. Once this one has the entry, they are known to be over. */
  readonly earlier: readonly ReadId[]
  /** The entry that was made for it. */
  readonly entry: number
  /** It has everything up to the entry, so it counts. */
  isDone: boolean
}
