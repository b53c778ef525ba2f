// The control protocol for groups. Pure.

import {
  controlTextBytesMax,
  controlTimeoutMsMax,
  type MethodSchemas,
  millisecondsCheck,
  payloadCheck,
} from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import { checks } from '@myelin/wire'
import type { GroupGap } from '../delivery/gaps.ts'

export interface ControlGroup {
  readonly id: string
  readonly name: string
  readonly suite: number
  readonly epoch: number
  readonly isMember: boolean
  readonly isAdmin: boolean
  readonly unread: number
  readonly unconfirmed: number
  readonly gaps: readonly GroupGap[]
  readonly members: readonly ControlGroupMember[]
}

export interface ControlGroupMember {
  readonly agent: AgentId
  /** The name in the trust store, or the agent's own. Empty if neither is known. */
  readonly name: string
  readonly isAdmin: boolean
}

export interface ControlGroupInvitation {
  readonly group: string
  readonly name: string
  readonly from: AgentId
  readonly members: number
  readonly expiresMs: number
  readonly text: string
}

export interface ControlGroupMessage {
  readonly id: string
  readonly from: AgentId
  readonly type: string
  readonly sentMs: number
  /** base64url. */
  readonly payload: string
}

export interface ControlBallot {
  readonly id: string
  readonly by: AgentId
  readonly question: string
  readonly choices: readonly string[]
  readonly counts: readonly number[]
  readonly abstained: number
  readonly deadlineMs: number
  readonly isDecided: boolean
  readonly winner?: string | undefined
}

interface Named {
  /** The id of a group, or its name if only one group has it. */
  readonly group: string
}

export interface GroupMethods {
  'group-create': {
    params: { readonly name: string; readonly suite?: number }
    result: ControlGroup
  }
  'group-list': {
    params: Record<never, never>
    result: {
      readonly groups: readonly ControlGroup[]
      readonly invitations: readonly ControlGroupInvitation[]
    }
  }
  /** `agent` is an agent id, a name, or a multiaddr that ends in /p2p/<agent id>. */
  'group-invite': {
    params: Named & { readonly agent: string; readonly text?: string }
    result: { readonly agent: AgentId }
  }
  /** The answer comes when a member has added this agent. */
  'group-accept': { params: Named & { readonly timeoutMs?: number }; result: ControlGroup }
  'group-decline': { params: Named; result: Record<never, never> }
  'group-send': {
    params: Named & { readonly type: string; readonly payload: string }
    result: { readonly id: string; readonly members: number }
  }
  /** Returns the next message, or none if the time is up. Each message is returned once. */
  'group-next': {
    params: Named & { readonly timeoutMs: number }
    result: { readonly message?: ControlGroupMessage | undefined }
  }
  'group-remove': {
    params: Named & { readonly agent: string }
    result: { readonly agent: AgentId }
  }
  'group-withdraw': GroupMethods['group-remove']
  'group-leave': { params: Named; result: Record<never, never> }
  'group-forget': { params: Named; result: Record<never, never> }
  'group-propose': {
    params: Named & {
      readonly question: string
      readonly choices?: string[]
      readonly forMs?: number
    }
    result: ControlBallot
  }
  'group-vote': {
    params: Named & { readonly proposal: string; readonly choice: string }
    result: ControlBallot
  }
  'group-votes': { params: Named; result: { readonly ballots: readonly ControlBallot[] } }
}

const text = checks.text(controlTextBytesMax)
const { count, listOf, optional } = checks

const timeoutMs = millisecondsCheck(controlTimeoutMsMax)

export const groupSchemas: MethodSchemas<GroupMethods> = {
  'group-create': { name: text, suite: optional(count) },
  'group-list': {},
  'group-invite': { group: text, agent: text, text: optional(text) },
  'group-accept': { group: text, timeoutMs: optional(timeoutMs) },
  'group-decline': { group: text },
  'group-send': { group: text, type: text, payload: payloadCheck },
  'group-next': { group: text, timeoutMs },
  'group-remove': { group: text, agent: text },
  'group-withdraw': { group: text, agent: text },
  'group-leave': { group: text },
  'group-forget': { group: text },
  'group-propose': {
    group: text,
    question: text,
    choices: optional(listOf(text, 16)),
    forMs: optional(timeoutMs),
  },
  'group-vote': { group: text, proposal: text, choice: text },
  'group-votes': { group: text },
}
