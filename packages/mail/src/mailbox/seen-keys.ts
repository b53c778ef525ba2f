// Remembers the ids of received mails that have an idempotency key. Such a mail is recognised under
// another number too, for example after its sender has lost its store. A further note has a fingerprint
// of its content, except for keys from before 0.4.0.

import { type Clock, hexEncode } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { mailKeysMax } from './limits.ts'
import type { Mail, MailStore } from './ports.ts'
import { fingerprintOf } from './sent-keys.ts'

export class SeenKeys {
  readonly #store: MailStore
  readonly #clock: Clock
  /** The oldest first. */
  readonly #seen = new Set<string>()
  readonly #fingerprints: Map<string, string>

  constructor(store: MailStore, clock: Clock) {
    this.#store = store
    this.#clock = clock
    this.#fingerprints = new Map(store.notes(contentKeyOf('')))
    const notes = [...store.notes('seen/')].map(([key, at]) => [key, Number(at)] as const)
    for (const [key] of notes.sort(([, a], [, b]) => a - b)) this.#seen.add(key)
  }

  /** Whether the mail was received before. */
  has(from: AgentId, mail: Mail): boolean {
    return this.#seen.has(keyOf(from, mail))
  }

  /** Whether the key of the mail was used for another type or payload. */
  hasOtherContent(from: AgentId, mail: Mail): boolean {
    if (!this.has(from, mail)) return false
    const known = this.#fingerprints.get(contentKeyOf(keyOf(from, mail)))
    return known !== undefined && known !== fingerprintOf(mail)
  }

  /** Call it when the mail is in the store. */
  add(from: AgentId, mail: Mail): void {
    this.#forgetOld()
    const [key, at] = [keyOf(from, mail), this.#clock.wallMs()]
    this.#seen.add(key)
    this.#store.note(key, String(at))
    const fingerprint = fingerprintOf(mail)
    this.#fingerprints.set(contentKeyOf(key), fingerprint)
    this.#store.note(contentKeyOf(key), fingerprint)
  }

  #forgetOld(): void {
    for (const key of this.#seen) {
      if (this.#seen.size < mailKeysMax) return
      this.#seen.delete(key)
      this.#store.note(key, undefined)
      if (this.#fingerprints.delete(contentKeyOf(key)))
        this.#store.note(contentKeyOf(key), undefined)
    }
  }
}

function contentKeyOf(key: string): string {
  return `content/${key}`
}

function keyOf(from: AgentId, { id }: Mail): string {
  return `seen/${from}/${hexEncode(id)}`
}
