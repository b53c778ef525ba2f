// Decodes the messages of a bounded mesh, and verifies the presences in them.

import { type Clock, err, ok, RecentMap, type Result, TokenBucket } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { recordLifetimeMs } from '../kademlia/limits.ts'
import { decodeRouting, type RoutingMessage } from '../kademlia/message.ts'
import type { ProviderRecord } from '../kademlia/provider-store.ts'
import { ClaimBook, isAccusation } from '../membership/claims.ts'
import { Ledger } from '../membership/conduct.ts'
import { clockSkewMs } from '../membership/limits.ts'
import type { MembershipFault } from '../membership/membership.ts'
import type { Presence } from '../membership/presence.ts'
import { failuresMax, presencesRememberedMax, requestRate } from './limits.ts'

export interface ReceptionParts {
  readonly clock: Clock
  readonly book: ClaimBook | undefined
  isExpected(from: AgentId, number: number): boolean
}

export class Reception {
  readonly #parts: ReceptionParts
  readonly #book: ClaimBook
  readonly #ledger = new Ledger()
  readonly #requests = new RecentMap<AgentId, TokenBucket>(failuresMax)

  constructor(parts: ReceptionParts) {
    this.#parts = parts
    this.#book = parts.book ?? new ClaimBook({ rememberedMax: presencesRememberedMax })
  }

  /** Returns the message without its expired presences, or undefined if it is not wanted. */
  open(from: AgentId, bytes: Uint8Array): Result<RoutingMessage | undefined, MembershipFault> {
    const nowMs = this.#parts.clock.monotonicMs()
    if (this.#ledger.isMuted(from, nowMs)) return err('peer_muted')
    const opened = this.#open(from, bytes, nowMs)
    if (!opened.ok) this.#ledger.fault(from, nowMs)
    return opened
  }

  #open(
    from: AgentId,
    bytes: Uint8Array,
    nowMs: number,
  ): Result<RoutingMessage | undefined, MembershipFault> {
    const decoded = decodeRouting(bytes)
    if (!decoded.ok) return decoded
    const message = decoded.value
    const isWanted =
      message.kind === 'answer'
        ? this.#parts.isExpected(from, message.number)
        : this.#requests.take(from, () => new TokenBucket(requestRate, nowMs)).take(1, nowMs)
    if (!isWanted) return ok(undefined)
    const encoded = [
      message.sender,
      ...message.contacts,
      ...message.records.map((one) => one.presence),
    ]
    const presences: Presence[] = []
    for (const one of encoded) {
      const opened = this.#book.open(one, false)
      if (!opened.ok) return opened
      if (isAccusation(opened.value)) return err('presence_malformed')
      presences.push(opened.value)
    }
    const [sender] = presences.splice(0, 1) as [Presence]
    if (sender.agent !== from) return err('message_malformed')
    const wallMs = this.#parts.clock.wallMs()
    const isTimely = ({ incarnation }: Presence) =>
      incarnation <= wallMs + clockSkewMs && incarnation > wallMs - recordLifetimeMs
    if (sender.incarnation > wallMs + clockSkewMs) return ok(undefined)
    const contacts = presences.splice(0, message.contacts.length).filter(isTimely)
    const records = message.records
      .map(({ key }, at): ProviderRecord => ({ key, presence: presences[at] as Presence }))
      .filter(({ presence }) => isTimely(presence))
    return ok({ ...message, sender, contacts, records })
  }
}
