// Delivers events from the register to the audit log. An event is written in the same transaction
// as the change that it reports, so neither a crash nor a full log can lose it. It leaves the
// register when the log has it. Only one process at a time can hold an audit log, and it also
// delivers the events of the others. After a crash an event may be in the log twice, but it is
// never missing.

import { type Clock, type Logger, Mutex } from '@myelin/base'
import { AuthorityError } from '../errors.ts'
import { eventsAtOnceMax } from '../limits.ts'
import type { AuthorityAudit, AuthorityEvent } from '../ports.ts'
import type { CertificateRegister } from './certificate-register.ts'

export class AuditOutbox {
  readonly #register: CertificateRegister
  readonly #audit: AuthorityAudit | undefined
  readonly #clock: Clock
  readonly #log: Logger
  /**
   * One delivery runs at a time. Callers that arrive in the meantime wait for the next one, which
   * includes their event.
   */
  readonly #mutex = new Mutex()
  #next: Promise<void> | undefined
  #delivered = 0

  constructor(parts: {
    readonly register: CertificateRegister
    readonly clock: Clock
    readonly log: Logger
    /** Undefined if there is no audit log, or another process holds it. */
    readonly audit: AuthorityAudit | undefined
  }) {
    this.#register = parts.register
    this.#clock = parts.clock
    this.#log = parts.log
    this.#audit = parts.audit
  }

  /** The number of events that no log has yet. */
  get waiting(): number {
    return Number(this.#register.get('SELECT count(*) AS count FROM events')?.count)
  }

  /** Call this inside `register.write`. */
  put(event: AuthorityEvent): void {
    const { kind, ...fields } = event
    this.#register.afterCommit(() => this.#log.log('info', kind, fields))
    const isAudited = this.#audit !== undefined || this.#register.setting('audit') !== undefined
    if (!isAudited) return
    const sql = 'INSERT INTO events (at_ms, event) VALUES (?, ?)'
    this.#register.run(sql, Math.floor(this.#clock.wallMs()), JSON.stringify(event))
  }

  /**
   * Resolves when the audit log has all events so far, and at once if there is none or another
   * process holds it. Throws `AUTHORITY_AUDIT`. The change itself stays valid then, and its event
   * waits.
   */
  deliver(): Promise<void> {
    const audit = this.#audit
    if (audit === undefined) return Promise.resolve()
    this.#next ??= this.#mutex.run(() => {
      this.#next = undefined
      return this.#turn(audit)
    })
    return this.#next
  }

  async #turn(audit: AuthorityAudit): Promise<void> {
    const sql = 'SELECT id, at_ms, event FROM events WHERE id > ? ORDER BY id LIMIT ?'
    for (;;) {
      const rows = this.#register.all(sql, this.#delivered, eventsAtOnceMax)
      const last = Number(rows.at(-1)?.id ?? 0)
      if (rows.length === 0) return
      try {
        // The log keeps their order and writes them in one batch.
        await Promise.all(
          rows.map(({ event, at_ms }) =>
            audit.record(JSON.parse(String(event)) as AuthorityEvent, Number(at_ms)),
          ),
        )
      } catch (cause) {
        const message = `the audit log does not accept events; the changes were made, but requests get no answer until the log works again`
        throw new AuthorityError('AUTHORITY_AUDIT', message, { kind: 'recoverable', cause })
      }
      this.#delivered = last
      const tidy = () => this.#register.run('DELETE FROM events WHERE id <= ?', last)
      this.#register.writeEvents(tidy).catch(() => {})
    }
  }
}
