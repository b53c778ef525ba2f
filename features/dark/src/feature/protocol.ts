// The control protocol for dark domains. Pure.

import type { MethodSchemas } from '@myelin/feature'
import { controlTextBytesMax } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import { checks } from '@myelin/wire'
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
  /** Callers that came through, and those that were refused. */
  readonly answered: number
  readonly refused: number
  readonly workBits: number
}

interface Named {
  readonly name: string
}

export interface DarkMethods {
  'dark-create': {
    params: Named & { readonly isPrivate?: boolean | undefined }
    result: ControlDarkDomain
  }
  'dark-list': {
    params: Record<never, never>
    result: {
      readonly domains: readonly ControlDarkDomain[]
      /** Stored domains that could not be opened, if there are any. */
      readonly closed?: readonly { readonly name: string; readonly reason: string }[]
    }
  }
  'dark-resolve': { params: { readonly address: string }; result: DarkResolution }
  /** The address contains a key that is good for this caller only. */
  'dark-invite': {
    params: Named & { readonly caller: string }
    result: { readonly address: string }
  }
  'dark-revoke': { params: Named & { readonly caller: string }; result: ControlDarkDomain }
  /** Without `caller`, all keys that a restore holds back are valid again. */
  'dark-confirm': {
    params: Named & { readonly caller?: string | undefined }
    result: { readonly callers: readonly string[]; readonly held: readonly string[] }
  }
  /** For a domain that could not be opened, `address` is its name. */
  'dark-remove': { params: Named; result: { readonly address: string } }
}

const text = checks.text(controlTextBytesMax)

export const darkSchemas: MethodSchemas<DarkMethods> = {
  'dark-create': { name: text, isPrivate: checks.optional(checks.flag) },
  'dark-list': {},
  'dark-resolve': { address: text },
  'dark-invite': { name: text, caller: text },
  'dark-revoke': { name: text, caller: text },
  'dark-confirm': { name: text, caller: checks.optional(text) },
  'dark-remove': { name: text },
}
