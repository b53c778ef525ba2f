// Mail from one program of this agent to another. It passes the outbox and the inbox like any mail,
// on a path that never leaves the process. Its sending program is stored with it, so that this
// does not get it after a restart either.

import { RecentMap } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { mailOriginsMax, programsKnownMax } from './limits.ts'
import type { InboxMail, Mail, MailBatch, MailPath, MailStore } from './ports.ts'

/** What identifies a mail in the inbox, without its payload. */
export type MailHead = Pick<InboxMail, 'from' | 'cursor' | 'priority' | 'sequence'>

const hostPrefix = 'host/'
const programPrefix = 'program/'

export class OwnMail {
  /** The origin of the program that has created the agent. */
  readonly host: object = {}
  readonly agent: AgentId
  /** The only path of mail to `agent`, whichever the sender has asked for. */
  readonly path: MailPath
  readonly #origins = new RecentMap<string, object>(mailOriginsMax)
  readonly #programs = new RecentMap<string, object>(programsKnownMax)
  readonly #ids = new WeakMap<object, string>()
  readonly #store: MailStore

  constructor(agent: AgentId, store: MailStore, carry: (batch: MailBatch) => Promise<Uint8Array>) {
    this.agent = agent
    this.#store = store
    for (const key of store.notes(hostPrefix).keys())
      this.#origins.take(key.slice(hostPrefix.length), () => this.host)
    for (const [key, id] of store.notes(programPrefix))
      this.#origins.take(key.slice(programPrefix.length), () => this.programOf(id))
    this.path = { name: 'direct', reaches: () => ({ isOpen: true, reason: 'it is local' }), carry }
  }

  /** The origin of the attached program with this id. */
  programOf(id: string): object {
    const origin = this.#programs.take(id, () => ({}))
    this.#ids.set(origin, id)
    return origin
  }

  posted(mail: Mail, origin: object): void {
    this.#origins.delete(keyOf(mail))
    this.#origins.take(keyOf(mail), () => origin)
    const id = this.#ids.get(origin)
    if (origin === this.host) this.#store.note(hostPrefix + keyOf(mail), '1')
    else if (id !== undefined) this.#store.note(programPrefix + keyOf(mail), id)
  }

  /** Undefined for the mail of peers. */
  originOf(mail: MailHead): object | undefined {
    return mail.from === this.agent ? this.#origins.peek(keyOf(mail)) : undefined
  }

  /** Call this when a mail leaves the inbox. One that was not read may be revived. */
  finished(mail: InboxMail, isRead: boolean): void {
    const origin = this.originOf(mail)
    if (origin === undefined) return
    this.#store.note((origin === this.host ? hostPrefix : programPrefix) + keyOf(mail), undefined)
    if (isRead) this.#origins.delete(keyOf(mail))
  }
}

function keyOf({ priority, sequence }: Pick<Mail, 'priority' | 'sequence'>): string {
  return `${priority}/${sequence}`
}
