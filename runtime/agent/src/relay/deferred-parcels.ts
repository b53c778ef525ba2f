// Parcels of trusted senders whose certificates are not known here, or not valid by this clock, and
// of any sender whose certificate cannot be read or checked at the moment. A keeper deletes what is
// refused, and one that is told to wait holds up the mail of all senders. So the recipient stores
// such a parcel itself, still sealed, and takes it when the sender is admitted.
//
//   deferred/SENDER/HASH   the parcel in base64

import {
  base64Decode,
  base64Encode,
  type Clock,
  emptyBytes,
  hexEncode,
  mib,
  type Timer,
} from '@myelin/base'
import { sha256 } from '@myelin/crypto'
import type { AgentId } from '@myelin/identity'
import type { MailStore } from '@myelin/mail'

/** Stored bytes of all senders, and of one. Beyond them, only the sender keeps its mail. */
const bytesMax = 32 * mib
const senderBytesMax = 8 * mib
/** How often the senders are judged, and at every how many times others are asked about them. */
const checkMs = 1000
const checksPerSearch = 30

export interface DeferredParts {
  readonly store: Pick<MailStore, 'note' | 'notes' | 'settled'>
  readonly clock: Clock
  awaitsCertificate(sender: AgentId): boolean
  /** Resolves with false if the parcel has to wait further. */
  take(sealed: Uint8Array): Promise<boolean>
}

export class DeferredParcels implements Disposable {
  readonly #parts: DeferredParts
  /** For each sender, the keys of its notes with their sizes. */
  readonly #senders = new Map<AgentId, Map<string, number>>()
  #timer: Timer | undefined
  #checkCount = 0
  #isClosed = false

  constructor(parts: DeferredParts) {
    this.#parts = parts
    for (const [key, text] of parts.store.notes('deferred/'))
      this.#list(key.split('/')[1] as AgentId, key, text.length)
  }

  /** Resolves when the parcel is durable, or at once if there is no room. */
  async add(sender: AgentId, sealed: Uint8Array): Promise<void> {
    const text = base64Encode(sealed)
    const bytesOf = (agent: AgentId): number => sum(this.#senders.get(agent)?.values() ?? [])
    const total = sum([...this.#senders.keys()].map(bytesOf))
    if (total + text.length > bytesMax || bytesOf(sender) + text.length > senderBytesMax) return
    const key = `deferred/${sender}/${hexEncode(sha256(sealed))}`
    this.#parts.store.note(key, text)
    this.#list(sender, key, text.length)
    await this.#parts.store.settled()
  }

  [Symbol.dispose](): void {
    this.#isClosed = true
    this.#timer?.cancel()
  }

  #list(sender: AgentId, key: string, bytes: number): void {
    this.#senders.set(sender, (this.#senders.get(sender) ?? new Map()).set(key, bytes))
    this.#plan()
  }

  #plan(): void {
    if (this.#isClosed || this.#senders.size === 0) return
    const again = (): void => {
      this.#timer = undefined
      this.#plan()
    }
    // A store that fails reports that itself.
    this.#timer ??= this.#parts.clock.setTimer(checkMs, () => void this.#check().then(again, again))
  }

  async #check(): Promise<void> {
    const { store, awaitsCertificate, take } = this.#parts
    this.#checkCount += 1
    for (const [sender, keys] of this.#senders) {
      // An attempt searches for the certificate, and ends a parcel that has expired.
      if (awaitsCertificate(sender) && this.#checkCount % checksPerSearch !== 0) continue
      for (const key of keys.keys()) {
        if (this.#isClosed) return
        if (await take(base64Decode(store.notes(key).get(key) ?? '') ?? emptyBytes)) {
          store.note(key, undefined)
          keys.delete(key)
        } else if (awaitsCertificate(sender) || this.#checkCount % checksPerSearch !== 0) break
      }
      if (keys.size === 0) this.#senders.delete(sender)
    }
  }
}

function sum(numbers: Iterable<number>): number {
  return [...numbers].reduce((total, number) => total + number, 0)
}
