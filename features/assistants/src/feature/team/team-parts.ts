// What the parts of a team share.

import type { Clock, Logger, Random } from '@myelin/base'
import type { Agent, Fabric } from '@myelin/fabric'
import type { FeatureJudge } from '@myelin/feature'
import type { Guard } from '@myelin/guard'
import type { AgentId, EnvelopeSigner, TrustStore } from '@myelin/identity'
import type { Ownership } from './ownership.ts'
import type { TeamRegistry } from './team-registry.ts'

/** What a team needs of the agent, beyond what every feature gets. */
export interface TeamCore {
  record(): { readonly addresses: readonly string[] }
  /** Stores the addresses of a trusted peer. */
  rememberPeer(peer: AgentId): Promise<void>
  issueJoinToken(options: {
    readonly roles: readonly string[]
    readonly lifetimeMs?: number | undefined
  }): Promise<string>
  withdrawJoinToken(id: string): Promise<boolean>
  /** Calls `shown` with the secret of each valid join token in a handshake, before the decision on its holder. */
  watchJoinSecrets(shown: (peer: AgentId, secret: Uint8Array) => void): Disposable
  /** Blocks a peer, and ends the rights that were lent to it or by it. Resolves when that is on disk. */
  shutOut(peer: AgentId, reason: string): Promise<void>
  /** Ends the part of a removed peer in every feature. Resolves with false if one could not be asked, and never rejects. */
  forgetPeer(peer: AgentId): Promise<boolean>
  /** Trusts the issuer and connects to it. If that fails, the issuer has the trust that it had. */
  useJoinToken(
    token: string,
    options: { readonly roles?: readonly string[] | undefined; readonly signal?: AbortSignal },
  ): Promise<AgentId>
}

export interface TeamParts {
  readonly agent: Agent & Pick<Fabric, 'isConnected' | 'known' | 'learn'>
  /** Signs as the agent. */
  readonly signer: EnvelopeSigner
  readonly trust: TrustStore
  readonly judge: FeatureJudge
  readonly guard: Guard
  readonly core: TeamCore
  readonly registry: TeamRegistry
  readonly ownership: Ownership
  /** Whether the mesh key, from which the owner's key comes, has changed since the start. */
  isOwnerOutdated(): boolean
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
}
