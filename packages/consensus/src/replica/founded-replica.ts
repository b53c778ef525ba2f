// What a replica begins with in a new cluster.

import { membershipOf, type NodeId } from '../raft/membership.ts'
import type { ReplicaStorage, SavedReplica, StateMachine } from './ports.ts'
import { RememberedResults } from './results.ts'

interface Founding {
  readonly members: readonly NodeId[]
  readonly storage: ReplicaStorage
  readonly machine: StateMachine
}

/**
 * The state with which all members of a new cluster begin. It counts as the first entry, so that an
 * agent that is added later gets it as a snapshot, with the members in it.
 */
export async function foundedReplica({
  members,
  storage,
  machine,
}: Founding): Promise<SavedReplica> {
  const index = members.length > 0 ? 1 : 0
  const data = new RememberedResults(machine).snapshot()
  const saved = {
    hardState: { term: index, vote: undefined, commit: index },
    snapshot: { mark: { term: index, index, members: membershipOf(members) }, data },
    entries: [],
  }
  await storage.save(saved)
  return saved
}
