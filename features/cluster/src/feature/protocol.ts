// The methods of clusters, for programs and commands. Pure.

import {
  about,
  anyText,
  type Check,
  type Checked,
  count,
  expecting,
  finite,
  flag,
  listOf,
  mapOf,
  oneOf,
  optional,
  type RecordOf,
  record,
  recordFor,
  type Schema,
} from '@myelin/base/check'
import type { StoredDecision, StoreEvent } from '@myelin/consensus'
import {
  agentId,
  anyBytes,
  base64url,
  controlTimeoutMsMax,
  type MethodDeclarations,
  type MethodsOf,
  milliseconds,
  objectOf,
  option,
  shortText,
} from '@myelin/feature/methods'
import type { Decision } from '../cluster-options.ts'
import type { ClusterStatus } from '../cluster-status.ts'
import type { ClusterChange } from '../watch/change-feed.ts'

/** The cluster has limits of its own, and the empty text is a key and a cursor. */
const key = anyText
const prefix = optional(anyText, '')
const value = expecting('bytes, in JSON as {"$bytes": "…"}', anyBytes)
const time = optional(milliseconds(7 * controlTimeoutMsMax))
const agents = optional(listOf(shortText, 64))
const tolerance = oneOf('crashes', 'lies')
const outcome = oneOf('open', 'accepted', 'rejected')
const forced = { isForced: about('Goes ahead without the other members.', option) }
const level = oneOf('raft', 'pbft', 'dag', 'gossip')
const condition = about(
  'The revision that the key must still have. 0 means that it must not exist.',
  optional(count),
)
const requiredLock = about(
  'The number of a lock of this program. If that is lost, the call fails and changes nothing.',
  optional(count),
)
const written = record({ isDone: flag, revision: count }, 'ClusterWrite')

const decision: Schema<StoredDecision> = {
  by: anyText,
  topic: anyText,
  value,
  voters: listOf(anyText),
  votes: mapOf(flag),
  untilMs: finite,
  outcome,
}
const proposal = record({ proposal: count, value, by: agentId }, 'ClusterProposal')
const changed = record({ agent: agentId, wasMember: option }, 'ClusterMemberChange')
const agent = record({ agent: agentId }, 'ClusterAgent')

const member = record(
  {
    agent: agentId,
    name: anyText,
    isLeader: flag,
    isVoter: flag,
    lag: about(
      'How many entries it lacks. Only the leader knows that of the others.',
      optional(count),
    ),
    isReachable: about('False if it has been silent for some seconds.', optional(flag, true)),
    isForeign: about('True if it says that it is in another cluster.', option),
    hasLied: about('True if it has contradicted itself.', option),
  },
  'ClusterMember',
)
const ballot = {
  id: anyText,
  by: anyText,
  topic: anyText,
  value: base64url,
  outcome,
  votesFor: count,
  votesAgainst: count,
  voters: count,
}
const status = record(
  {
    id: about(
      'It identifies the cluster, and comes with its first decision at the latest.',
      optional(anyText),
    ),
    tolerates: tolerance,
    at: about('The external store that keeps everything, if there is one.', optional(anyText)),
    role: about('It is `none` for an agent in no cluster.', anyText),
    term: count,
    committed: count,
    applied: count,
    isRecovering: about('True while a damaged or restored log catches up.', flag),
    checksAuthors: about('With PBFT, whether enough members check who votes.', option),
    isRemoved: about('True if the cluster has removed this agent.', option),
    supersededBy: about(
      'The member that has recovered the cluster as a new one.',
      optional(anyText),
    ),
    members: listOf(member),
    decisions: about(
      'Those on which this agent can still vote.',
      listOf(record(ballot, 'ClusterBallot')),
    ),
  },
  'ClusterStatus',
)

export const clusterMethods = {
  'cluster-get': {
    describes:
      "Reads a value as it is after all that was agreed before the call. With `isLocal`, the agent's own copy answers.",
    caller: 'whole',
    params: { key, isLocal: option },
    result: record({ value: optional(value), revision: count }, 'ClusterEntry'),
  },
  'cluster-put': {
    describes: 'Stores a value. `isDone` is false if the condition `if` does not hold.',
    caller: 'whole',
    params: { key, value, if: condition, lock: requiredLock },
    result: written,
  },
  'cluster-delete': {
    describes: 'Deletes a key. `isDone` is false if the condition `if` does not hold.',
    caller: 'whole',
    params: { key, if: condition, lock: requiredLock },
    result: written,
  },
  'cluster-list': {
    describes: 'Lists the keys with a prefix.',
    caller: 'whole',
    params: { prefix },
    result: record({ keys: listOf(anyText) }),
  },
  'cluster-changes': {
    describes: 'Watches the changes from now on, or behind the cursor `after`.',
    caller: 'whole',
    params: { prefix, after: optional(anyText) },
    yields: recordFor<ClusterChange>(
      {
        kind: oneOf('set', 'delete', 'reset'),
        key,
        value: optional(value),
        revision: count,
        cursor: anyText,
      },
      'ClusterChange',
    ),
  },
  'cluster-cursor': {
    describes:
      'Returns the cursor behind all changes that the agent knows. Pass it as `after` to `cluster-changes`.',
    caller: 'whole',
    params: {},
    result: record({ cursor: anyText }, 'ClusterCursor'),
  },
  'cluster-events': {
    describes:
      'Watches which values, locks and decisions change from now on. The events have no values and no cursors.',
    caller: 'whole',
    params: {},
    yields: record(
      {
        kind: oneOf('value', 'lock', 'decision'),
        key: about('The key of the value or lock.', optional(key)),
        id: about('The id of the decision.', optional(anyText)),
        decision: optional(recordFor<StoredDecision>(decision, 'ClusterVotes')),
      },
      'ClusterEvent',
    ) as Check<StoreEvent>,
  },
  'cluster-lock': {
    describes:
      'Waits for a lock, and gives its number and fencing token once. It fails when the lock is lost. Closing it releases the lock, and so does the end of the program.',
    caller: 'whole',
    params: {
      key,
      ttlMs: time,
      timeoutMs: time,
      catchUp: about(
        'Whether vaults catch up with earlier holders first. By default they must, or writes to them fail.',
        optional(oneOf('required', 'best-effort', 'none')),
      ),
    },
    yields: record({ lock: count, fence: count }, 'ClusterLock'),
  },
  'cluster-lease': {
    describes:
      'Says how long a lock lasts if the agent stops renewing it. `remainingMs` is 0 for one that is lost.',
    caller: 'whole',
    params: { lock: count },
    result: record({ remainingMs: count }, 'ClusterLease'),
  },
  'cluster-unlock': {
    describes:
      'Releases a lock, and answers when that is done. `wasHeld` is false if it was lost before.',
    caller: 'whole',
    params: { lock: count },
    result: record({ wasHeld: flag }),
  },
  'cluster-propose': {
    describes: 'Asks all members for a decision, and waits for it.',
    caller: 'whole',
    params: { topic: anyText, value, forMs: time, level: optional(level) },
    result: recordFor<Decision>({ ...decision, level }, 'ClusterOutcome'),
  },
  'cluster-judge': {
    describes:
      'Gives the proposals on a topic, each of which needs a `cluster-verdict`. Only one program of an agent can do so for a topic.',
    caller: 'whole',
    params: { topic: anyText },
    yields: proposal,
  },
  'cluster-verdict': {
    describes: 'Votes on a proposal of `cluster-judge`. Without `isFor`, the agent abstains.',
    caller: 'whole',
    params: { proposal: count, isFor: option },
  },
  'cluster-decisions': {
    describes: 'Gives the recent decisions, and all on which the agent can still vote.',
    caller: 'whole',
    params: {},
    yields: record({ id: anyText, ...decision }, 'ClusterDecision'),
  },
  'cluster-vote': {
    describes:
      'Votes on a decision. `isCounted` is false if it is over, or the agent has voted already.',
    caller: 'whole',
    params: { id: shortText, isFor: flag },
    result: record({ isCounted: flag }),
  },
  'cluster-member': {
    describes: 'Says whether the agent is a member of a cluster.',
    caller: 'whole',
    params: {},
    result: record({ isMember: flag }, 'ClusterMembership'),
  },
  'cluster-replica': {
    describes:
      "Describes the agent's replica as `cluster.status()` does in TypeScript. It fails for an agent in no cluster.",
    caller: 'whole',
    params: {},
    result: objectOf<
      Omit<ClusterStatus, 'matches'> & { readonly matches: Record<string, number> }
    >(),
  },
  'cluster-status': {
    describes: 'Describes the cluster and its members.',
    caller: 'whole',
    params: {},
    result: status,
    namesPeers: true,
  },
  'cluster-start': {
    describes:
      'Founds a cluster with other agents. Without `isNew`, the agent waits until a cluster adds it.',
    caller: 'owner',
    params: {
      members: agents,
      isNew: flag,
      from: about('The agents that may add one that waits.', agents),
      tolerates: optional(tolerance, 'crashes'),
      at: about('The address of an external store that keeps everything.', optional(shortText)),
      name: about(
        'It tells the cluster from an earlier one with the same members.',
        optional(shortText),
      ),
    },
  },
  'cluster-add': {
    describes: 'Adds a member, or replaces another with it.',
    caller: 'owner',
    params: { agent: shortText, isLearner: option, replace: optional(shortText) },
    result: changed,
  },
  'cluster-remove': {
    describes: 'Removes a member.',
    caller: 'owner',
    params: { agent: shortText },
    result: changed,
  },
  'cluster-transfer': {
    describes: 'Makes another voter the leader.',
    caller: 'owner',
    params: { agent: shortText },
    result: agent,
  },
  'cluster-leave': {
    describes: 'Has the cluster remove this agent, and deletes its copy.',
    caller: 'owner',
    params: forced,
    result: record({ agent: agentId, isRemoved: flag, keptAt: optional(anyText) }),
  },
  'cluster-recover': {
    describes:
      'After a majority is lost, makes this agent the only member of a new cluster with the values of its copy.',
    caller: 'owner',
    params: forced,
    result: record({
      agent: agentId,
      entries: count,
      others: listOf(agentId),
      hasToleratedLies: flag,
      keptAt: optional(anyText),
    }),
  },
  'cluster-move': {
    describes:
      'Reaches the external store at another address, and returns that without its secrets.',
    caller: 'owner',
    params: { at: shortText },
    result: record({ at: anyText }),
  },
  'cluster-grants': {
    describes: 'Reads a list of grants, or with the id of an `agent` only its row.',
    caller: 'owner',
    params: { name: shortText, agent: optional(shortText) },
    result: record({
      cluster: anyText,
      owner: anyText,
      grants: listOf(record({ agent: anyText, capabilities: count }, 'ClusterGrant')),
    }),
  },
  'cluster-grant': {
    describes: 'Creates a list of grants, or changes one that this agent owns.',
    caller: 'owner',
    params: {
      name: shortText,
      action: oneOf('create', 'grant', 'withdraw', 'hand-over'),
      agent: optional(shortText),
      capabilities: optional(count),
    },
    result: agent,
  },
} as const satisfies MethodDeclarations

export type ClusterMethods = MethodsOf<typeof clusterMethods>
export type ControlCluster = Checked<typeof status>
export type ControlClusterMember = Checked<typeof member>
export type ControlDecision = RecordOf<typeof ballot>
export type DoorProposal = Checked<typeof proposal>
