// Counts what a relay keeps for each sender and recipient, so that none of them can fill it for the
// others.

import type { AgentId } from '@myelin/identity'
import {
  relayBytesMax,
  relayParcelsMax,
  relayRecipientBytesMax,
  relaySenderBytesMax,
} from './limits.ts'

/** Limits of what a relay keeps. */
export interface RelayLimits {
  /** The most parcels in total; 100,000 by default. */
  readonly parcelsMax?: number | undefined
  /** The most bytes in total; 1 GiB by default. */
  readonly bytesMax?: number | undefined
  /** The most bytes from one sender; 64 MiB by default. */
  readonly senderBytesMax?: number | undefined
  /** The most bytes for one recipient; 256 MiB by default. */
  readonly recipientBytesMax?: number | undefined
}

/** Why a relay has no room. The sender gets this reason. */
export type QuotaFault =
  | 'relay_mail_too_large'
  | 'relay_full'
  | 'relay_sender_quota'
  | 'relay_recipient_quota'

export class RelayQuota {
  readonly #limits: Required<{ [Name in keyof RelayLimits]: number }>
  readonly #bySender = new Map<AgentId, number>()
  readonly #byRecipient = new Map<AgentId, number>()
  parcels = 0
  bytes = 0

  constructor(limits: RelayLimits) {
    this.#limits = {
      parcelsMax: limits.parcelsMax ?? relayParcelsMax,
      bytesMax: limits.bytesMax ?? relayBytesMax,
      senderBytesMax: limits.senderBytesMax ?? relaySenderBytesMax,
      recipientBytesMax: limits.recipientBytesMax ?? relayRecipientBytesMax,
    }
  }

  /** Returns undefined if there is room for `bytes` more. */
  objection(from: AgentId, to: AgentId, bytes: number): QuotaFault | undefined {
    const { parcelsMax, bytesMax, senderBytesMax, recipientBytesMax } = this.#limits
    if (bytes > Math.min(bytesMax, senderBytesMax, recipientBytesMax)) return 'relay_mail_too_large'
    if (this.parcels >= parcelsMax || this.bytes + bytes > bytesMax) return 'relay_full'
    if ((this.#bySender.get(from) ?? 0) + bytes > senderBytesMax) return 'relay_sender_quota'
    if ((this.#byRecipient.get(to) ?? 0) + bytes > recipientBytesMax) return 'relay_recipient_quota'
    return undefined
  }

  /** `sign` is 1 for a parcel that arrives and -1 for one that leaves. */
  count(from: AgentId, to: AgentId, bytes: number, sign: 1 | -1): void {
    this.parcels += sign
    this.bytes += sign * bytes
    change(this.#bySender, from, sign * bytes)
    change(this.#byRecipient, to, sign * bytes)
  }
}

function change(uses: Map<AgentId, number>, agent: AgentId, bytes: number): void {
  const sum = (uses.get(agent) ?? 0) + bytes
  if (sum > 0) uses.set(agent, sum)
  else uses.delete(agent)
}
