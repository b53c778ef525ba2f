// How members reach each other, and the rule that nothing leaves an agent that it could still forget.

import type { AgentId } from '@myelin/identity'

export interface VaultNetwork {
  /** Resolves with the answer of a connected member. */
  request(to: AgentId, parcel: Uint8Array): Promise<Uint8Array>
  /** Sends to a connected member. It may get lost. */
  tell(to: AgentId, parcel: Uint8Array): void
  /** Sends mail to a member that is away. Resolves when the mailbox has taken it. */
  post(to: AgentId, parcel: Uint8Array): Promise<void>
  isConnected(agent: AgentId): boolean
  /** Rejects with `VAULT_FORBIDDEN` if roles keep the vault from an agent. */
  requireOfferable?(agent: AgentId): Promise<void>
  /** Opens a session. */
  connect?(agent: AgentId, signal: AbortSignal): Promise<unknown>
  /** How long a slow link may stand still, in ms. */
  readonly outageMs?: number
  /** Whether mail can leave for an agent now, without a session. */
  hasMailPath?(agent: AgentId): boolean
  /** Whether mail for an agent would only wait in the outbox for a session. */
  needsSession?(agent: AgentId): boolean
  /** Whether this agent knows another one apart from the vault. */
  trusts?(agent: AgentId): boolean
  /** Connected agents that may learn of a vault although they are not known to be its members. */
  connected(): readonly AgentId[]
}

/**
 * Sends each parcel when `settled` resolves, and not at all if it rejects. An agent that loses a batch
 * that others have would sign its number again, or leave withdrawn changes unwritten for ever.
 * `attempt` runs what no caller waits for.
 */
export function sendingWhenSettled(
  network: VaultNetwork,
  settled: () => Promise<void>,
  attempt: (work: () => void) => void,
): VaultNetwork {
  return {
    request: (to, parcel) => settled().then(() => network.request(to, parcel)),
    post: (to, parcel) => settled().then(() => network.post(to, parcel)),
    tell(to, parcel) {
      // Whoever has written learns of the failure.
      settled().then(
        () => attempt(() => network.tell(to, parcel)),
        () => {},
      )
    },
    isConnected: (agent) => network.isConnected(agent),
    requireOfferable: async (agent) => await network.requireOfferable?.(agent),
    connect: async (agent, signal) => await network.connect?.(agent, signal),
    get outageMs() {
      return network.outageMs ?? 0
    },
    hasMailPath: (agent) => network.hasMailPath?.(agent) === true,
    needsSession: (agent) => network.needsSession?.(agent) === true,
    trusts: (agent) => network.trusts?.(agent) === true,
    connected: () => network.connected(),
  }
}
