// What a replica begins with whose disk has lost or damaged what it had saved, or holds an older copy.

import { termsSkipped } from '../limits.ts'
import { unknownVote } from '../raft/lost-log.ts'
import { changeMembership, noMembers } from '../raft/membership.ts'
import type { SavedReplica } from './ports.ts'

/**
 * Save this in place of a log that cannot be read. The replica gets its log from the others, and
 * neither votes nor confirms anything until it cannot break an earlier promise any more.
 */
export function lostReplica(): SavedReplica {
  return {
    hardState: { term: 0, vote: unknownVote, commit: 0 },
    snapshot: { mark: { term: 0, index: 0, members: noMembers }, data: new Uint8Array() },
    entries: [],
  }
}

/**
 * Save this in place of a log from a backup, which lacks what the replica has confirmed since. It
 * recovers like one that has lost its log, but keeps what it has.
 *
 * That takes a majority without it, which one or two voters do not have, so they count at once. Of
 * two voters, the other one has every committed entry, and refuses to vote for less. A later term
 * ends its leadership, in which it would rely on what this replica has confirmed.
 */
export function restoredReplica(saved: SavedReplica): SavedReplica {
  let { members } = saved.snapshot.mark
  let votersMax = members.voters.length
  for (const { index, content } of saved.entries) {
    if (content.kind !== 'members') continue
    const changed = changeMembership(members, content.change)
    if (changed.ok) members = changed.value
    const voters = new Set([...members.voters, ...members.outgoing]).size
    // A change that is not known to be committed may not have happened.
    votersMax = index <= saved.hardState.commit ? voters : Math.max(votersMax, voters)
  }
  const { term, commit } = saved.hardState
  const hardState =
    votersMax === 1 || votersMax === 2
      ? { term: term + termsSkipped, vote: undefined, commit }
      : { term, vote: unknownVote, commit }
  return { ...saved, hardState }
}
