// Mail from one program of this agent to another. It passes the outbox and the inbox like any mail,
// on a path that never leaves the process. Only the hosting program is known as a sender after a
// restart, because an attached program has no identity beyond its connection.

import { RecentMap } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { mailOriginsMax } from './limits.ts'
import type { InboxMail, Mail, MailBatch, MailPath, MailStore } from './ports.ts'

/** What identifies a mail in the inbox, without its payload. */
export type MailHead = Pick<InboxMail, 'from' | 'cursor' | 'priority' | 'sequence'>

const hostPrefix = 'host/'

export class OwnMail {
  /** The origin of the program that has created the agent. */
  readonly host: object = {}
  readonly agent: AgentId
  /** The only path of mail to `agent`, whichever the sender has asked for. */
  readonly path: MailPath
  readonly #origins = new RecentMap<string, object>(mailOriginsMax)
  readonly #store: MailStore

  constructor(agent: AgentId, store: MailStore, carry: (batch: MailBatch) => Promise<Uint8Array>) {
    this.agent = agent
    this.#store = store
    for (const key of store.notes(hostPrefix).keys())
      this.#origins.take(key.slice(hostPrefix.length), () => this.host)
    this.path = { name: 'direct', reaches: () => ({ isOpen: true, reason: 'it is local' }), carry }
  }

  posted(mail: Mail, origin: object): void {
    this.#origins.delete(keyOf(mail))
    this.#origins.take(keyOf(mail), () => origin)
    if (origin === this.host) this.#store.note(hostPrefix + keyOf(mail), '1')
  }

  /** Undefined for the mail of peers, and for that of attached programs before a restart. */
  originOf(mail: MailHead): object | undefined {
    return mail.from === this.agent ? this.#origins.peek(keyOf(mail)) : undefined
  }

  /** Call this when a mail leaves the inbox. One that was not read may be revived. */
  finished(mail: InboxMail, isRead: boolean): void {
    const origin = this.originOf(mail)
    if (origin === this.host) this.#store.note(hostPrefix + keyOf(mail), undefined)
    if (origin !== undefined && isRead) this.#origins.delete(keyOf(mail))
  }
}

function keyOf({ priority, sequence }: Pick<Mail, 'priority' | 'sequence'>): string {
  return `${priority}/${sequence}`
}
