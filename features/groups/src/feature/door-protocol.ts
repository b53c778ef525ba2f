// The methods of groups that only programs call. Their payloads are bytes, and not base64url. Pure.

import {
  about,
  anyText,
  type Check,
  type Checked,
  count,
  finite,
  flag,
  listOf,
  oneOf,
  optional,
  partial,
  record,
  recordFor,
} from '@myelin/base/check'
import {
  agentId,
  anyBytes,
  type MethodDeclarations,
  type MethodsOf,
  objectOf,
  shortText,
} from '@myelin/feature/methods'
import type { GroupGap } from '../delivery/gaps.ts'
import type { Charter } from '../epochs/charter.ts'
import type { GroupsEvent } from '../groups-event.ts'
import type { Invitation } from '../joining/invitation.ts'
import type { GroupMember } from '../member.ts'
import type { GroupEvent } from '../membership/group-event.ts'
import type { Ballot, BallotEvent } from '../votes/ballots.ts'

type EpochEvent = Extract<GroupEvent, { readonly kind: 'epoch' }>

/** An event of a group or of its ballots. `rejoined` says that the agent has joined it anew. */
export type DoorGroupEvent =
  | Exclude<GroupEvent, EpochEvent>
  | (Omit<EpochEvent, 'epoch'> & { readonly epoch: number })
  | BallotEvent
  | { readonly kind: 'rejoined' }

export type DoorGroupsEvent =
  | Exclude<GroupsEvent, { readonly kind: 'joined' }>
  | { readonly kind: 'joined'; readonly group: string }

export const named = {
  group: about('The id of the group, or its name if no other has it.', shortText),
}
export const gap = recordFor<GroupGap>(
  {
    from: agentId,
    to: agentId,
    id: optional(anyText),
    epoch: optional(count),
    reason: oneOf('discarded', 'refused', 'unconfirmed', 'unread', 'unreadable', 'missing'),
    atMs: count,
  },
  'GroupGap',
)
export const successor = about('The id of the group that has renewed this one.', optional(anyText))
const agents = listOf(agentId)
const terms = {
  admins: about('The agents that can remove members and change the charter.', agents),
  invites: about('Who may invite others.', oneOf('members', 'admins')),
  isOpen: about('True if agents may join without an invitation.', flag),
  removed: about('The agents that can only return with the invitation of an admin.', agents),
}
/** The parts of a charter other than its name, as optional parameters. */
export const charterTerms = partial(terms)

const invitation = recordFor<Invitation>(
  {
    group: anyText,
    name: anyText,
    from: agentId,
    suite: count,
    members: count,
    expiresMs: count,
    text: anyText,
  },
  'GroupInvitationTerms',
)
const state = record(
  {
    id: anyText,
    agent: about('The id of this agent.', agentId),
    suite: count,
    epoch: count,
    authenticator: about(
      'It is equal for members in the same epoch with the same history.',
      anyText,
    ),
    charter: recordFor<Charter>({ name: anyText, ...terms }, 'GroupCharter'),
    members: listOf(
      recordFor<GroupMember>({ agent: agentId, certificates: listOf(anyBytes) }, 'GroupCredential'),
    ),
    isMember: flag,
    isAdmin: flag,
    successor,
    gaps: about('The latest messages that were not delivered.', listOf(gap)),
    unread: count,
    unconfirmed: count,
    outOfStep: about('The members whose last frames were of an unknown epoch.', agents),
    rivals: about('The removed admins that have gone on with a branch of their own.', agents),
  },
  'GroupState',
)
const reference = record({ id: anyText }, 'GroupReference')
const ballot = objectOf<Ballot>()

export const groupDoorMethods = {
  'group-state': {
    describes: 'Describes a group with its charter, its members and the state of its messages.',
    caller: 'whole',
    params: named,
    result: state,
  },
  'group-invitations': {
    describes: 'Lists the open invitations to this agent, each with the cipher suite of its group.',
    caller: 'whole',
    params: {},
    result: record({ invitations: listOf(invitation) }),
  },
  'group-enter': {
    describes: 'Joins an open group by its id, with the help of the member `via`.',
    caller: 'whole',
    params: { group: shortText, via: shortText },
    result: reference,
  },
  'group-renew': {
    describes:
      'Creates a new group for the members of an existing one, with another cipher suite or charter. Only admins can do this.',
    caller: 'whole',
    params: { ...named, suite: optional(count), ...charterTerms },
    result: reference,
  },
  'group-amend': {
    describes: 'Changes the charter of a group. Only admins can do this.',
    caller: 'whole',
    params: { ...named, name: optional(anyText), ...charterTerms },
  },
  'group-update': {
    describes: "Replaces this agent's keys in a group, so that stolen ones decrypt nothing new.",
    caller: 'whole',
    params: named,
  },
  'group-forget': {
    describes: 'Deletes a group and its keys at this agent. Leave the group first.',
    caller: 'whole',
    params: named,
  },
  'group-publish': {
    describes: 'Sends a message to all members of a group, and returns its id.',
    caller: 'whole',
    params: { ...named, type: anyText, payload: anyBytes },
    result: record({ id: anyText }, 'GroupPublication'),
  },
  'group-watch': {
    describes: 'Watches the events of one group and of its ballots from now on.',
    caller: 'whole',
    params: named,
    yields: objectOf<DoorGroupEvent>(),
  },
  'group-events': {
    describes:
      'Watches the invitations to this agent, their refusals and withdrawals, and the groups that it joins.',
    caller: 'whole',
    params: {},
    yields: record(
      {
        kind: oneOf('invited', 'refused', 'withdrawn', 'joined'),
        invitation: optional(invitation),
        group: about('The id of the group.', optional(anyText)),
        by: optional(agentId),
      },
      'GroupsEvent',
    ) as Check<DoorGroupsEvent>,
  },
  'group-poll': {
    describes:
      'Asks the members of a group to vote, and returns the ballot with its list of voters.',
    caller: 'whole',
    params: {
      ...named,
      question: anyText,
      choices: optional(listOf(anyText)),
      forMs: optional(finite),
    },
    result: ballot,
  },
  'group-ballots': {
    describes:
      'Lists the ballots of a group with their signed votes, or only the one with this `id`.',
    caller: 'whole',
    params: { ...named, id: optional(anyText) },
    result: record({ ballots: listOf(ballot) }),
  },
} as const satisfies MethodDeclarations

export type GroupDoorMethods = MethodsOf<typeof groupDoorMethods>
export type DoorGroupState = Checked<typeof state>
