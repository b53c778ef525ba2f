// What a cluster begins with that goes on from the copy of one member, after the others are lost.

import { revisionsPerMs, revisionsSkipped } from '../limits.ts'
import { membershipOf, type NodeId } from '../raft/membership.ts'
import type { SavedReplica } from '../replica/ports.ts'
import { RememberedResults } from '../replica/results.ts'
import { CoordinationStore } from './coordination-store.ts'
import { GrantLists } from './grant-lists.ts'
import { decodeState, emptyState, encodeState } from './store-state.ts'

/** The state after all entries of a Raft log. Those not known to be committed may have been confirmed. */
export function replayedStore({ snapshot, entries }: SavedReplica): CoordinationStore {
  const store = new CoordinationStore()
  const machine = new RememberedResults(store)
  if (snapshot.data.length > 0) machine.restore(snapshot.data)
  for (const { index, content } of entries)
    if (content.kind === 'data') machine.apply(content.data, index)
  return store
}

export interface Recovering {
  /** The only member of the new cluster. */
  readonly id: NodeId
  readonly store: CoordinationStore
  /** The last index of the old log. */
  readonly last: number
  readonly wallMs: number
}

/**
 * A Raft cluster of one with the values of the store. Locks stay until their time is over, because
 * their owners may still rely on them, and open votes are dropped. So are grants, which Raft cannot guard.
 *
 * Revisions and fences follow the indexes of the log. They leap over all that the lost members can have
 * given out, and by the clock over those of an earlier recovery from another copy.
 */
export function recoveredReplica({ id, store, last, wallMs }: Recovering): SavedReplica {
  const state = decodeState(store.snapshot()) ?? emptyState()
  let highest = Math.max(last, state.fenceFloor)
  for (const { revision } of state.values.values()) highest = Math.max(highest, revision)
  for (const [key, lock] of state.locks) {
    highest = Math.max(highest, lock.fence)
    const forMs = state.terms?.of('lock', key)?.forMs
    if (forMs !== undefined) state.locks.set(key, { ...lock, untilMs: state.nowMs + forMs })
  }
  for (const [name, { outcome }] of state.decisions)
    if (outcome === 'open') state.decisions.delete(name)
  const recovered = new CoordinationStore()
  recovered.restore(encodeState({ ...state, terms: undefined, grants: new GrantLists() }))
  const index = Math.max(highest + revisionsSkipped, Math.floor(wallMs) * revisionsPerMs)
  const mark = { term: 1, index, members: membershipOf([id]) }
  return {
    hardState: { term: 1, vote: undefined, commit: index },
    snapshot: { mark, data: new RememberedResults(recovered).snapshot() },
    entries: [],
  }
}
