// The methods of groups. Programs send and receive their messages by door-operations.ts. Pure.

import {
  about,
  anyText,
  type Checked,
  count,
  finite,
  flag,
  listOf,
  optional,
  record,
} from '@myelin/base/check'
import {
  agentId,
  base64url,
  controlTimeoutMsMax,
  internal,
  type MethodDeclarations,
  type MethodsOf,
  milliseconds,
  option,
  shortText,
  timeLimit,
} from '@myelin/feature/methods'
import { charterTerms, gap, groupDoorMethods, named, successor } from './door-protocol.ts'

const ofAgent = { ...named, agent: shortText }
/** With it, a method does only what the member of `Group` with its name does. */
const exact = { isExact: internal(option) }
const agent = record({ agent: agentId }, 'GroupAgent')

const group = record(
  {
    id: anyText,
    name: anyText,
    suite: count,
    epoch: count,
    isMember: flag,
    isAdmin: flag,
    successor,
    unread: count,
    unconfirmed: count,
    gaps: about('The latest messages that were not delivered.', listOf(gap)),
    members: listOf(record({ agent: agentId, name: anyText, isAdmin: flag }, 'GroupMember')),
  },
  'GroupInfo',
)
const invitation = record(
  { group: anyText, name: anyText, from: agentId, members: count, expiresMs: count, text: anyText },
  'GroupInvitation',
)
const ballot = record(
  {
    id: anyText,
    by: agentId,
    question: anyText,
    choices: listOf(anyText),
    counts: listOf(count),
    abstained: count,
    deadlineMs: count,
    isDecided: flag,
    winner: optional(anyText),
  },
  'GroupBallot',
)
const message = record({
  id: anyText,
  from: agentId,
  type: anyText,
  sentMs: count,
  payload: base64url,
})
const forPrograms = { caller: 'whole', namesPeers: true } as const

export const groupMethods = {
  ...groupDoorMethods,
  'group-create': {
    describes: 'Creates a group with this agent as its only member.',
    ...forPrograms,
    params: { name: shortText, suite: optional(count), ...charterTerms },
    result: group,
  },
  'group-list': {
    describes: 'Lists the groups, and the open invitations to this agent.',
    ...forPrograms,
    params: {},
    result: record({ groups: listOf(group), invitations: listOf(invitation) }),
  },
  'group-invite': {
    describes: 'Invites an agent to a group. It is added when it has accepted.',
    ...forPrograms,
    params: {
      ...ofAgent,
      text: optional(shortText),
      lifetimeMs: about('How long the invitation stays open.', optional(finite)),
    },
    result: agent,
  },
  'group-withdraw': {
    describes: 'Withdraws an invitation to a group.',
    ...forPrograms,
    params: { ...ofAgent, ...exact },
    result: agent,
  },
  'group-accept': {
    describes: 'Accepts an invitation, and answers when a member has added this agent.',
    ...forPrograms,
    params: {
      ...named,
      timeoutMs: timeLimit,
      from: about('The id of the agent whose invitation counts.', optional(agentId)),
    },
    result: group,
  },
  'group-decline': { describes: 'Declines an invitation.', ...forPrograms, params: named },
  'group-remove': {
    describes: 'Removes a member, which cannot read any later message.',
    ...forPrograms,
    params: { ...ofAgent, ...exact },
    result: agent,
  },
  'group-promote': {
    describes: 'Makes a member another admin of a group. Only admins can do this.',
    ...forPrograms,
    params: ofAgent,
    result: agent,
  },
  'group-elect': {
    describes:
      'Votes for a member to replace the lost admins of a group. With enough votes, its own among them, it renews the group as its admin.',
    ...forPrograms,
    params: { ...ofAgent, ...exact },
    result: record(
      {
        candidate: agentId,
        voters: about('The members that are known to have voted for it.', listOf(agentId)),
        hasQuorum: about('True if their votes suffice.', flag),
      },
      'GroupElection',
    ),
  },
  'group-leave': {
    describes:
      'Leaves a group. One that has no other member, or has removed this agent, is deleted.',
    ...forPrograms,
    params: { ...named, ...exact },
  },
  'group-propose': {
    describes: 'Asks the members of a group to vote.',
    ...forPrograms,
    params: {
      ...named,
      question: shortText,
      choices: optional(listOf(shortText, 16)),
      forMs: timeLimit,
    },
    result: ballot,
  },
  'group-vote': {
    describes: 'Votes on a proposal in a group.',
    ...forPrograms,
    params: { ...named, proposal: shortText, choice: shortText },
    result: ballot,
  },
  'group-votes': {
    describes: 'Lists the proposals of a group with their votes.',
    ...forPrograms,
    params: named,
    result: record({ ballots: listOf(ballot) }),
  },
  'group-send': {
    describes: 'Sends a message to all members of a group.',
    params: { ...named, type: shortText, payload: base64url },
    result: record({ id: anyText, members: count }),
  },
  'group-next': {
    describes:
      'Returns the next message of a group, or none if the time is up. Each is returned once.',
    params: { ...named, timeoutMs: milliseconds(controlTimeoutMsMax) },
    result: record({ message: optional(message) }),
  },
} as const satisfies MethodDeclarations

export type GroupMethods = MethodsOf<typeof groupMethods>
export type ControlGroup = Checked<typeof group>
export type ControlBallot = Checked<typeof ballot>
