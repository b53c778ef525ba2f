// The control protocol for claims. Pure.

import {
  controlTextBytesMax,
  controlTimeoutMsMax,
  type MethodSchemas,
  millisecondsCheck,
} from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import { checks } from '@myelin/wire'
import type { ClaimProof } from '../claim-proof.ts'
import type { BudgetHolding, Holding } from '../holding.ts'

export interface ControlClaims {
  readonly members: readonly { readonly agent: AgentId; readonly name: string }[]
  /** Members that this agent can prove to have lied. */
  readonly liars: readonly AgentId[]
  /** How many claims are undecided. */
  readonly open: number
  readonly holdings: readonly (Holding & {
    /** The name of the owner, if it is known here. */
    readonly ownerName: string
  })[]
}

export interface ClaimMethods {
  /** `members` are ids, names or addresses. */
  'claim-start': {
    params: {
      readonly members: string[]
      readonly isPostQuantum?: boolean
      readonly name?: string
      /** The files of handovers, by their full paths. They can be larger than a call. */
      readonly after?: string[]
    }
    result: { readonly members: readonly AgentId[] }
  }
  'claim-end': {
    params: { readonly successors: string[] }
    /** `needed` is the number of handovers that the successor needs. */
    result: { readonly file: string; readonly needed: number }
  }
  'claim-member': { params: Record<never, never>; result: { readonly isMember: boolean } }
  'claim-list': { params: Record<never, never>; result: ControlClaims }
  'claim-take': {
    params: { readonly name: string; readonly forMs?: number }
    result: { readonly owner: AgentId; readonly ownerName: string; readonly isOwn: boolean }
  }
  'claim-release': {
    params: { readonly name: string; readonly forMs?: number }
    result: { readonly name: string }
  }
  'claim-budget': {
    params: { readonly name: string; readonly total: number; readonly forMs?: number }
    result: BudgetHolding
  }
  'claim-spend': {
    params: {
      readonly name: string
      readonly amount: number
      readonly note?: string
      readonly forMs?: number
    }
    result: BudgetHolding & { readonly isSpent: boolean }
  }
  /** Without `kind`, a budget of that name comes first. */
  'claim-prove': {
    params: { readonly name: string; readonly kind?: Holding['kind'] }
    result: ClaimProof
  }
}

const text = checks.text(controlTextBytesMax)
const { count, flag, listOf, optional } = checks

const forMs = optional(millisecondsCheck(controlTimeoutMsMax))

export const claimSchemas: MethodSchemas<ClaimMethods> = {
  'claim-start': {
    members: listOf(text, 1024),
    isPostQuantum: optional(flag),
    name: optional(text),
    after: optional(listOf(text, 1024)),
  },
  'claim-end': { successors: listOf(text, 1024) },
  'claim-member': {},
  'claim-list': {},
  'claim-take': { name: text, forMs },
  'claim-release': { name: text, forMs },
  'claim-budget': { name: text, total: count, forMs },
  'claim-spend': { name: text, amount: count, note: optional(text), forMs },
  'claim-prove': { name: text, kind: optional(checks.oneOf('name', 'budget')) },
}
