// What standing sites need of their agent.

import type { HostOf } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'

export interface SitesCore {
  readonly configuration: {
    readonly listen: readonly string[]
    readonly announce: readonly string[]
  }
  useJoinToken(
    token: string,
    options: { readonly roles?: readonly string[] | undefined; readonly signal: AbortSignal },
  ): Promise<AgentId>
  readonly credentials: {
    readonly own: Uint8Array | undefined
    /** Returns what is wrong with the certificate of an agent. */
    check(agent: AgentId, encoded: Uint8Array): string | undefined
  }
  isPinned(peer: AgentId): boolean
  /** Ends the trust and the sessions, and deletes the addresses. Unlike a removal, it lets the peer be joined again. */
  forgetJoined(peer: AgentId): Promise<void>
}

export type SitesHost = HostOf<Record<never, never>, { readonly core: SitesCore }>
