// Dead letters: mail that was given up, each in a row with its reason.

import type { AgentId } from '@myelin/identity'
import { checksumOf, type Database } from '@myelin/storage'
import { encodeMail } from '../mailbox/mail-codec.ts'
import type { DeadLetter, Mail } from '../mailbox/ports.ts'
import type { Names } from './names.ts'
import { unpack } from './row-check.ts'

export class DeadRows {
  readonly #database: Database
  readonly #peers: Names

  constructor(database: Database, peers: Names) {
    this.#database = database
    this.#peers = peers
  }

  add({ side, peer, reason, atMs, mail }: Omit<DeadLetter, 'number'>): number {
    const body = encodeMail(mail)
    const values = [side, this.#peers.number(peer), reason, atMs, body, checksumOf(body)]
    this.#database.run(
      'INSERT INTO dead (side, peer, reason, at, mail, checksum) VALUES (?, ?, ?, ?, ?, ?)',
      values,
    )
    return Number(this.#database.rows('SELECT last_insert_rowid()')[0]?.[0])
  }

  after(after: number, messagesMax: number): readonly DeadLetter[] {
    const rows = this.#database.rows(
      'SELECT number, side, peer, reason, at, mail, checksum FROM dead WHERE number > ? ORDER BY number LIMIT ?',
      [after, messagesMax],
    )
    return rows.map(([number, side, peer, reason, at, mail]) => ({
      number: Number(number),
      side: side as DeadLetter['side'],
      peer: this.#peers.name(Number(peer)) as AgentId,
      reason: String(reason),
      atMs: Number(at),
      mail: unpack(this.#database, mail)[0] as Mail,
    }))
  }

  remove(number: number): boolean {
    return this.#database.run('DELETE FROM dead WHERE number = ?', [number]) > 0
  }
}
