// The trace contexts of the latest mails, sent and received. A context is stored beside its mail and
// not in it, so no path takes it along. Only a session with the recipient is given it.

import { hexEncode } from '@myelin/base'
import { isTraceparent } from '@myelin/base/tracing'
import { mailTracesMax } from './limits.ts'
import type { Mail, MailStore } from './ports.ts'

const prefix = 'trace/'

type MailName = Pick<Mail, 'id' | 'createdMs'>

export class MailTraces {
  readonly #store: Pick<MailStore, 'note'>
  /** The oldest first. */
  readonly #traces: Map<string, string>

  constructor(store: Pick<MailStore, 'note' | 'notes'>) {
    this.#store = store
    this.#traces = new Map([...store.notes(prefix)].sort(([a], [b]) => (a < b ? -1 : 1)))
  }

  of(mail: MailName): string | undefined {
    return this.#traces.size === 0 ? undefined : this.#traces.get(keyOf(mail))
  }

  /** The contexts of a batch by the index of their mail, or undefined if it has none. */
  ofBatch(mails: readonly MailName[]): ReadonlyMap<number, string> | undefined {
    if (this.#traces.size === 0) return undefined
    const traces = new Map<number, string>()
    for (const [index, mail] of mails.entries()) {
      const trace = this.of(mail)
      if (trace !== undefined) traces.set(index, trace)
    }
    return traces
  }

  keep(mail: MailName | undefined, trace: string): void {
    if (mail === undefined || !isTraceparent(trace) || this.of(mail) !== undefined) return
    const [oldest] = this.#traces.keys()
    if (oldest !== undefined && this.#traces.size >= mailTracesMax) {
      this.#traces.delete(oldest)
      this.#store.note(oldest, undefined)
    }
    this.#traces.set(keyOf(mail), trace)
    this.#store.note(keyOf(mail), trace)
  }
}

/** Mails of two senders with one idempotency key have the same id. */
function keyOf({ id, createdMs }: MailName): string {
  return `${prefix}${createdMs}/${hexEncode(id)}`
}
