// Carries what copies of a vault tell each other, over sessions and as mail.

import { type Clock, emptyBytes, withDeadline } from '@myelin/base'
import type { Audience, Fabric, FabricError } from '@myelin/fabric'
import type { AgentId } from '@myelin/identity'
import { nextTurn } from '#platform/feature'
import { VaultError } from '../errors.ts'
import type { VaultNetwork } from '../sync/network.ts'
import { handoverMs, offerProbeMs, waitingBytesMax, waitingMailsMax } from './limits.ts'
import { invitationType, parcelType } from './names.ts'
import type { VaultPeers } from './vault-peers.ts'

/** A member that is away for longer says what it lacks when it returns. */
const mailTtlMs = 30 * 86_400_000

export interface VaultCarrier
  extends Pick<
    Fabric,
    'send' | 'request' | 'connect' | 'peers' | 'mailbox' | 'sessionsWith' | 'requireAllowed'
  > {
  readonly isCloseLimited?: boolean
  readonly audience: Pick<Audience, 'includes'>
}

export class AgentNetwork implements VaultNetwork {
  readonly #agent: VaultCarrier
  readonly #peers: Pick<VaultPeers, 'mayOffer'>
  /** Mail that no path has taken yet, with its recipient. */
  readonly #leaving = new Map<Promise<unknown>, AgentId>()
  readonly #left: () => void
  #leftBytes = 0

  /** `left` is called when a path has taken a mail. */
  constructor(agent: VaultCarrier, peers: Pick<VaultPeers, 'mayOffer'>, left = (): void => {}) {
    this.#left = left
    this.#agent = agent
    this.#peers = peers
  }

  async request(to: AgentId, parcel: Uint8Array): Promise<Uint8Array> {
    const { payload } = await this.#agent.request(to, parcelType, parcel)
    // The payload's memory belongs to the session.
    return (payload as Uint8Array).slice()
  }

  async requireOfferable(to: AgentId): Promise<void> {
    try {
      this.#agent.requireAllowed(to, invitationType)
      // Only the peer knows which roles it has given this agent. It answers an empty parcel with nothing.
      if (this.isConnected(to))
        await this.#agent.request(to, parcelType, emptyBytes, { timeoutMs: offerProbeMs })
    } catch (cause) {
      const { code, message } = cause as FabricError
      if (code !== 'FABRIC_FORBIDDEN' && code !== 'FABRIC_INCAPABLE') return
      const text = `the vault cannot be offered to ${to}, so nothing was permitted: ${message}`
      throw new VaultError('VAULT_FORBIDDEN', text, { cause })
    }
  }

  connect(to: AgentId, signal: AbortSignal): Promise<unknown> {
    return this.#agent.connect(to, { signal })
  }

  tell(to: AgentId, parcel: Uint8Array): void {
    this.#agent.send(to, parcelType, parcel).catch(() => {})
  }

  async post(to: AgentId, parcel: Uint8Array): Promise<void> {
    // A member can ask and ask without ever fetching its mail.
    const waiting = this.#agent.mailbox.stats.outbox.find((one) => one.to === to)
    if (waiting && (waiting.messages >= waitingMailsMax || waiting.bytes >= waitingBytesMax))
      throw new Error('too much mail waits for the member')
    // A large vault must not hold up the other mail to a member.
    await this.mail(to, parcelType, parcel, 'low')
  }

  /** Rejects if the mailbox refuses the mail. */
  async mail(to: AgentId, type: string, bytes: Uint8Array, priority: 'low' | 'normal') {
    const leaving = this.#agent
      .send(to, type, bytes, { receipt: 'sent', ttlMs: mailTtlMs, priority })
      .then(() => {
        this.#leftBytes += bytes.length
        this.#left()
      })
      .finally(() => this.#leaving.delete(leaving))
    this.#leaving.set(leaving, to)
    await Promise.race([leaving, nextTurn()])
  }

  /** Waits while mail moves to a relay or a bundle node. The rest leaves at the next start. */
  async handOver(clock: Clock): Promise<void> {
    const open = new Set([...new Set(this.#leaving.values())].filter((to) => this.hasMailPath(to)))
    const leaving = [...this.#leaving].flatMap(([mail, to]) => (open.has(to) ? [mail] : []))
    if (leaving.length === 0) return
    const limit = this.#agent.isCloseLimited
      ? { timeoutMs: handoverMs }
      : { timeoutMs: handoverMs + this.outageMs, progress: (): number => this.#leftBytes }
    const deadline = { ...limit, clock, what: 'the mail of a vault' }
    await withDeadline(Promise.allSettled(leaving), deadline).catch(() => {})
  }

  /** How long the path of mail may stand still, in ms. Any peer may be the one that carries it. */
  get outageMs(): number {
    const sessions = this.#agent.peers().flatMap(({ agent }) => this.#agent.sessionsWith(agent))
    return Math.max(0, ...sessions.map(({ outageMs }) => outageMs))
  }

  needsSession(agent: AgentId): boolean {
    return this.#agent.mailbox.usualPath(agent) === undefined && !this.hasMailPath(agent)
  }

  hasMailPath(agent: AgentId): boolean {
    const { paths } = this.#agent.mailbox.explain(agent)
    return paths.some(
      ({ name, isOpen, isOpening }) =>
        (name === 'relay' || name === 'bundle') && (isOpen || isOpening === true),
    )
  }

  trusts(agent: AgentId): boolean {
    return this.#peers.mayOffer(agent)
  }

  connected(): readonly AgentId[] {
    const { audience } = this.#agent
    const all = this.#agent.peers().map(({ agent }) => agent)
    return all.filter((id) => audience.includes(id, { type: parcelType }) === true)
  }

  isConnected(member: AgentId): boolean {
    return this.#agent.peers().some(({ agent }) => agent === member)
  }
}
