// Remembers the ids of received mails that have an idempotency key. Such a mail is recognised under
// another number too, for example after its sender has lost its store.

import { type Clock, hexEncode } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { mailKeysMax, mailTtlMsMax } from './limits.ts'
import type { Mail, MailStore } from './ports.ts'

export class SeenKeys {
  readonly #store: MailStore
  readonly #clock: Clock
  /** When each mail was received, the oldest first. */
  readonly #seen = new Map<string, number>()

  constructor(store: MailStore, clock: Clock) {
    this.#store = store
    this.#clock = clock
    const notes = [...store.notes('seen/')].map(([key, at]) => [key, Number(at)] as const)
    for (const [key, at] of notes.sort(([, a], [, b]) => a - b)) this.#seen.set(key, at)
  }

  /** Whether the mail was received before. */
  has(from: AgentId, mail: Mail): boolean {
    return this.#seen.has(keyOf(from, mail))
  }

  /** Call it when the mail is in the store. */
  add(from: AgentId, mail: Mail): void {
    this.#forgetOld()
    const [key, at] = [keyOf(from, mail), this.#clock.wallMs()]
    this.#seen.set(key, at)
    this.#store.note(key, String(at))
  }

  #forgetOld(): void {
    const beforeMs = this.#clock.wallMs() - mailTtlMsMax
    for (const [key, at] of this.#seen) {
      if (at >= beforeMs && this.#seen.size < mailKeysMax) return
      this.#seen.delete(key)
      this.#store.note(key, undefined)
    }
  }
}

function keyOf(from: AgentId, { id }: Mail): string {
  return `seen/${from}/${hexEncode(id)}`
}
