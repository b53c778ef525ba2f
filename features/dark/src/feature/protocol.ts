// The control protocol for dark domains. Pure.

import { optional } from '@myelin/base/check'
import {
  type MethodDeclarations,
  type MethodsOf,
  objectOf,
  option,
  shortText,
} from '@myelin/feature/methods'
import type { AgentId } from '@myelin/identity'
import type { DarkResolution } from './dark-domains.ts'

export interface ControlDarkDomain {
  readonly name: string
  /** The name by which others call it. */
  readonly address: string
  readonly agent: AgentId
  /** The home of its agent, for other commands. Undefined if it is kept in memory. */
  readonly home: string | undefined
  readonly isPrivate: boolean
  /** Those who have a key. */
  readonly callers: readonly string[]
  /** Those whose keys a restore holds back. Missing if there are none. */
  readonly held?: readonly string[]
  /** Agents where it waits for callers. Without any, it cannot be called now. */
  readonly points: number
  /** Why it cannot be called now. Missing if it can. */
  readonly fault?: string
  /** Among how many members its host hides, with a warning if they are few. Missing while it cannot be called. */
  readonly anonymity?: {
    readonly candidates: number
    readonly isEnough: boolean
    readonly says: string
  }
  /** Callers that came through, and those that were refused. */
  readonly answered: number
  readonly refused: number
  readonly workBits: number
}

export const darkMethods = {
  'dark-create': {
    describes: 'Creates an onion service.',
    params: { name: shortText, isPrivate: option },
    result: objectOf<ControlDarkDomain>(),
  },
  'dark-list': {
    describes: 'Lists the onion services. `closed` has the stored ones that could not be opened.',
    params: {},
    result: objectOf<{
      readonly domains: readonly ControlDarkDomain[]
      /** Stored domains that could not be opened, if there are any. */
      readonly closed?: readonly { readonly name: string; readonly reason: string }[]
    }>(),
  },
  'dark-resolve': {
    describes: 'Looks up the address of an onion service.',
    params: { address: shortText },
    result: objectOf<DarkResolution>(),
  },
  'dark-invite': {
    describes: 'Returns an address with a key that is valid for one caller only.',
    params: { name: shortText, caller: shortText },
    result: objectOf<{ readonly address: string }>(),
  },
  'dark-revoke': {
    describes: 'Withdraws the key of a caller.',
    params: { name: shortText, caller: shortText },
    result: objectOf<ControlDarkDomain>(),
  },
  'dark-confirm': {
    describes:
      'Makes a key that a restore holds back valid again, or without `caller` all of them.',
    params: { name: shortText, caller: optional(shortText) },
    result: objectOf<{ readonly callers: readonly string[]; readonly held: readonly string[] }>(),
  },
  'dark-remove': {
    describes: 'Deletes an onion service. For one that could not be opened, `address` is its name.',
    params: { name: shortText },
    result: objectOf<{ readonly address: string }>(),
  },
} as const satisfies MethodDeclarations

export type DarkMethods = MethodsOf<typeof darkMethods>
