// The methods of claims, which commands and programs share. Pure.

import {
  about,
  anyText,
  type Check,
  count,
  flag,
  listOf,
  oneOf,
  optional,
  partial,
  record,
  recordFor,
  type Schema,
} from '@myelin/base/check'
import {
  agentId,
  type MethodDeclarations,
  type MethodsOf,
  objectOf,
  option,
  shortText,
  timeLimit,
} from '@myelin/feature/methods'
import type { ClaimProof } from '../claim-proof.ts'
import type { BudgetHolding, Holding } from '../holding.ts'
import type { ClaimsStatus } from './claim-register.ts'

const agents = listOf(shortText, 1024)
const named = { name: shortText, forMs: about('How long to wait for a quorum.', timeLimit) }
const kind = oneOf('name', 'budget')
const spending = {
  total: count,
  spent: count,
  by: about('The agent that has spent last.', agentId),
  note: anyText,
}
const budget: Schema<BudgetHolding> = {
  kind: oneOf('budget'),
  name: anyText,
  owner: agentId,
  ...spending,
}
const register = {
  liars: about('The members that have provably contradicted themselves.', listOf(agentId)),
  open: about('The number of undecided claims.', count),
}
const holding = record(
  { kind, name: anyText, owner: optional(agentId), ownerName: anyText, ...partial(spending) },
  'ClaimHolding',
) as Check<Holding & { readonly ownerName: string }>

export const claimMethods = {
  'claim-take': {
    describes:
      'Claims a name for the agent, and so for all of its programs. The `owner` is this agent, or one that was faster.',
    caller: 'whole',
    params: named,
    result: record({ owner: agentId, ownerName: anyText, isOwn: flag }),
  },
  'claim-release': {
    describes: 'Gives up a name, so that others can take it.',
    caller: 'whole',
    params: named,
    result: record({ name: anyText }),
  },
  'claim-budget': {
    describes:
      'Opens a budget from which all members can spend, or changes the total of one that this agent has opened.',
    caller: 'whole',
    params: { ...named, total: count },
    result: record(budget, 'ClaimBudget'),
  },
  'claim-spend': {
    describes: 'Spends from a budget. `isSpent` is false if too little is left.',
    caller: 'whole',
    params: { ...named, amount: count, note: optional(shortText) },
    result: record({ ...budget, isSpent: flag }, 'ClaimSpending'),
  },
  'claim-list': {
    describes: 'Lists the members of the register, and all names and budgets.',
    caller: 'whole',
    params: {},
    result: record({
      members: listOf(record({ agent: agentId, name: anyText }, 'ClaimMember')),
      ...register,
      holdings: listOf(holding),
    }),
    namesPeers: true,
  },
  'claim-status': {
    describes: 'Describes the register as this agent knows it, without waiting for other members.',
    caller: 'whole',
    params: {},
    result: recordFor<ClaimsStatus>(
      {
        members: listOf(agentId),
        ...register,
        unreachable: about(
          'The members that have been silent for some seconds.',
          optional(listOf(agentId)),
        ),
      },
      'ClaimStatus',
    ),
  },
  'claim-prove': {
    describes:
      'Returns the proof of a claim, which anyone can check. Without `kind`, a budget of that name comes first.',
    caller: 'whole',
    params: { name: shortText, kind: optional(kind) },
    result: objectOf<ClaimProof>(),
  },
  'claim-member': {
    describes: 'Says whether the agent keeps a register with others.',
    caller: 'whole',
    params: {},
    result: record({ isMember: flag }, 'ClaimMembership'),
  },
  'claim-start': {
    describes: 'Starts a register with other agents, each of which does the same.',
    caller: 'owner',
    params: {
      members: agents,
      isPostQuantum: option,
      name: optional(shortText),
      after: about(
        'For a successor, the full paths of the files from `claim-end`.',
        optional(agents),
      ),
    },
    result: record({ members: listOf(agentId) }),
  },
  'claim-end': {
    describes:
      'Ends the register at this member for good, and writes a `file`. The successor needs `needed` of these.',
    caller: 'owner',
    params: { successors: agents },
    result: record({ file: anyText, needed: count }),
  },
} as const satisfies MethodDeclarations

export type ClaimMethods = MethodsOf<typeof claimMethods>
