// The record that the agent shows of itself. It is signed anew when half of its validity is over.

import type { Clock, Timer } from '@myelin/base'
import { type PeerRecord, type ProvidedAgentKeys, signPeerRecord } from '@myelin/identity'

export interface OwnRecordParts {
  readonly keys: ProvidedAgentKeys
  readonly name: string
  readonly clock: Clock
}

export class OwnRecord implements Disposable {
  readonly #parts: OwnRecordParts
  #current: PeerRecord
  #timer: Timer | undefined

  private constructor(parts: OwnRecordParts, first: PeerRecord) {
    this.#parts = parts
    this.#current = first
    this.#plan()
  }

  static async open(parts: OwnRecordParts): Promise<OwnRecord> {
    return new OwnRecord(parts, await signedNow(parts))
  }

  get current(): PeerRecord {
    return this.#current
  }

  async renew(): Promise<void> {
    this.#current = await signedNow(this.#parts)
    this.#plan()
  }

  [Symbol.dispose](): void {
    this.#timer?.cancel()
  }

  #plan(): void {
    const { issuedMs, expiresMs } = this.#current
    this.#timer?.cancel()
    this.#timer = this.#parts.clock.setTimer((expiresMs - issuedMs) / 2, () => this.renew())
  }
}

function signedNow({ keys, name, clock }: OwnRecordParts): Promise<PeerRecord> {
  const nowMs = clock.wallMs()
  const { publicKey: staticKey } = keys.staticKey
  return signPeerRecord(keys, { sequence: Math.floor(nowMs), nowMs, staticKey, name })
}
