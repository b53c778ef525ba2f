// The letters of a machine in SQLite: those that its assistants and its owner have received, and
// those that they have written. A letter between two assistants of one machine has both rows.

import type { SQLInputValue } from 'node:sqlite'
import type { AgentId } from '@myelin/identity'
import { checksumOf, type Database } from '@myelin/storage'
import { encodeMsgpack } from '@myelin/wire'
import type { LetterState } from '../../assistant.ts'
import { type Letter, openLetter, type Parcel } from '../../letter.ts'
import type { AsideRows } from './aside-rows.ts'
import {
  type Cause,
  type LetterPlace,
  type ReceivedLetter,
  type ReceivedState,
  receivedOf,
  type WrittenLetter,
  writtenOf,
} from './stored-letter.ts'

type Side = 'received' | 'written'

export const letterSchema = `
  CREATE TABLE letter (
    cursor INTEGER PRIMARY KEY AUTOINCREMENT, side TEXT NOT NULL, id TEXT NOT NULL, box TEXT NOT NULL,
    other TEXT NOT NULL, host TEXT NOT NULL, owner TEXT NOT NULL, state TEXT NOT NULL, address TEXT NOT NULL,
    note TEXT NOT NULL, thread TEXT NOT NULL, chain TEXT NOT NULL, hops INTEGER NOT NULL, sentMs INTEGER NOT NULL,
    changedMs INTEGER NOT NULL, trace TEXT NOT NULL, parcel BLOB NOT NULL, checksum INTEGER,
    UNIQUE (side, id, box, host)
  ) STRICT;
  CREATE INDEX letter_box ON letter (side, box, state, cursor);
  CREATE INDEX letter_state ON letter (side, state, cursor);
  CREATE INDEX letter_chain ON letter (side, chain, sentMs);
  CREATE INDEX letter_thread ON letter (thread, cursor);
  CREATE INDEX letter_pair ON letter (side, box, other, sentMs);
`

const unreadStates = `('unread', 'handed')`

export class LetterRows {
  readonly #database: Database
  readonly #aside: AsideRows

  constructor(database: Database, aside: AsideRows) {
    this.#database = database
    this.#aside = aside
  }

  /** Opens a letter that `host` has brought. One that proves nothing is set aside. */
  open(row: ReceivedLetter | WrittenLetter, host: AgentId): Letter | undefined {
    const letter = openLetter(row.parcel, host)
    if (letter.ok) return { ...letter.value, sentMs: row.sentMs }
    this.#aside.move('letter', { cursor: row.cursor, id: row.id }, letter.fault)
    return undefined
  }

  /** Returns false if the letter is there already. */
  receive(
    letter: Letter,
    parts: {
      readonly host: AgentId
      readonly parcel: Parcel
      readonly state: ReceivedState
      readonly nowMs: number
    },
  ): boolean {
    const { host, parcel, state, nowMs } = parts
    const { from, to } = letter
    // The time of a letter is a claim of its author, and lists are sorted by it.
    return this.#add('received', { ...letter, sentMs: Math.min(letter.sentMs, nowMs) }, parcel, {
      box: to,
      other: from.id,
      host,
      owner: from.owner,
      state,
      address: '',
      note: '',
      changedMs: nowMs,
    })
  }

  write(
    letter: Letter,
    parts: {
      readonly host: AgentId
      readonly parcel: Parcel
      readonly state: LetterState
      readonly address: string
      readonly note: string
      readonly owner: AgentId
      readonly nowMs: number
    },
  ): boolean {
    const { nowMs, parcel, ...rest } = parts
    const { from, to } = letter
    const row = { ...rest, box: from.id, other: to, changedMs: nowMs }
    return this.#add('written', letter, parcel, row)
  }

  /** Unread letters after a cursor, or all letters. */
  received(
    box: AgentId,
    {
      after,
      limit,
      isAll,
    }: { readonly after: number; readonly limit: number; readonly isAll: boolean },
  ): ReceivedLetter[] {
    const states = isAll ? `('unread', 'handed', 'shown', 'acted')` : unreadStates
    return this.#all(
      `side = 'received' AND box = ? AND state IN ${states} AND cursor > ? ORDER BY cursor LIMIT ?`,
      [box, after, limit],
    ).map(receivedOf)
  }

  unread(box: AgentId): {
    readonly count: number
    readonly oldestMs: number | undefined
  } {
    const row = this.#database
      .statement(
        `SELECT count(*) AS count, min(sentMs) AS oldest FROM letter
       WHERE side = 'received' AND box = ? AND state IN ${unreadStates}`,
      )
      .get(box)
    const oldest = row?.oldest ?? undefined
    return {
      count: Number(row?.count),
      oldestMs: oldest === undefined || oldest === null ? undefined : Number(oldest),
    }
  }

  /** Ascending. */
  unreadCursors(box: AgentId): number[] {
    const where = `side = 'received' AND box = ? AND state IN ${unreadStates}`
    const rows = this.#database
      .statement(`SELECT cursor FROM letter WHERE ${where} ORDER BY cursor`)
      .all(box)
    return rows.map(({ cursor }) => Number(cursor))
  }

  /** Finds letters of a mailbox by their id or its first digits. */
  find(box: AgentId, id: string): ReceivedLetter[] {
    const end = `${id.slice(0, 32)}g`
    return this.#all(
      `side = 'received' AND box = ? AND state NOT IN ('held', 'refused') AND id >= ? AND id < ? LIMIT 2`,
      [box, id, end],
    ).map(receivedOf)
  }

  /** The first letter of each stranger that waits. */
  firstHeld(limit: number): ReceivedLetter[] {
    const first = `SELECT min(cursor) FROM letter WHERE side = 'received' AND state = 'held' GROUP BY owner`
    return this.#all(`cursor IN (${first}) ORDER BY cursor LIMIT ?`, [limit]).map(receivedOf)
  }

  /** The received letters of one owner that no model has confirmed. */
  pendingOf(owner: AgentId): LetterPlace[] {
    const where = `side = 'received' AND state IN ('held', 'unread', 'handed') AND owner = ?`
    const rows = this.#database
      .statement(`SELECT cursor, id, box, host FROM letter WHERE ${where}`)
      .all(owner)
    return rows as unknown as LetterPlace[]
  }

  /** Letters that wait until their recipient's owner is accepted. */
  heldFor(owner: AgentId): WrittenLetter[] {
    const where = `side = 'written' AND state = 'held' AND owner = ? ORDER BY cursor`
    return this.#all(where, [owner]).map(writtenOf)
  }

  /** The machines from which, or to which, letters wait for a person. */
  heldHosts(): AgentId[] {
    const where = `side IN ('received', 'written') AND state = 'held'`
    const rows = this.#database.statement(`SELECT DISTINCT host FROM letter WHERE ${where}`).all()
    return rows.map(({ host }) => host as AgentId)
  }

  /** Refuses the letters from and to a machine that wait for a person. */
  refuseHeld(host: AgentId, note: string, nowMs: number): void {
    this.#database.run(
      `UPDATE letter SET state = 'refused', note = ?, changedMs = ? WHERE state = 'held' AND host = ?`,
      [note, nowMs, host],
    )
  }

  /** Refuses all letters from and to a machine that have not reached their readers. Returns their number. */
  refusePending(host: AgentId, note: string, nowMs: number): number {
    return this.#database.run(
      `UPDATE letter SET state = 'refused', note = ?, changedMs = ? WHERE host = ? AND state IN ('held', 'sent', 'unread', 'handed')`,
      [note, nowMs, host],
    )
  }

  /** Counts letters that wait for a person, for their machine since `beforeMs`, and for their reader. */
  waiting(beforeMs: number): Readonly<Record<'held' | 'late' | 'unread', number>> {
    return {
      held: this.#count(`side IN ('received', 'written') AND state = 'held'`, []),
      late: this.#count(`side = 'written' AND state = 'sent' AND changedMs < ?`, [beforeMs]),
      unread: this.#count(`side = 'received' AND state IN ${unreadStates}`, []),
    }
  }

  written(where: 'held' | 'sent', limit = 200): WrittenLetter[] {
    return this.#all(`side = 'written' AND state = ? ORDER BY cursor LIMIT ?`, [where, limit]).map(
      writtenOf,
    )
  }

  /** The letter of an author with this id. */
  writtenBy(box: AgentId, id: string): WrittenLetter | undefined {
    return this.#all(`side = 'written' AND id = ? AND box = ? LIMIT 1`, [id, box]).map(writtenOf)[0]
  }

  /** Letters of one author that have not been shown to their recipients. */
  underway(box: AgentId, limit: number): WrittenLetter[] {
    return this.#all(
      `side = 'written' AND box = ? AND state IN ('held', 'sent', 'stored', 'refused') ORDER BY cursor DESC LIMIT ?`,
      [box, limit],
    ).map(writtenOf)
  }

  /** Why letters that were written here have not reached their readers, by their ids. */
  refusalsIn(thread: string): Map<string, string> {
    const where = `thread = ? AND +side = 'written' AND +state = 'refused'`
    const rows = this.#database.statement(`SELECT id, note FROM letter WHERE ${where}`).all(thread)
    return new Map(rows.map(({ id, note }) => [String(id), String(note)]))
  }

  /** Moves a received letter on. Returns false if it is not in one of the states `from`. */
  move(
    { cursor }: Pick<ReceivedLetter, 'cursor'>,
    state: ReceivedState,
    from: readonly ReceivedState[],
    nowMs: number,
  ): boolean {
    const states = from.map((one) => `'${one}'`).join()
    const changes = this.#database.run(
      `UPDATE letter SET state = ?, changedMs = ? WHERE cursor = ? AND state IN (${states})`,
      [state, nowMs, cursor],
    )
    return changes === 1
  }

  /** Notes how far a letter has come at the agent that got it. Never goes back. */
  progress(id: string, host: AgentId, state: LetterState, nowMs: number, note?: string): boolean {
    const earlier: Readonly<Record<LetterState, string>> = {
      held: '',
      sent: `'held'`,
      stored: `'held', 'sent'`,
      shown: `'sent', 'stored'`,
      acted: `'sent', 'stored', 'shown'`,
      refused: `'held', 'sent', 'stored'`,
    }
    const changes = this.#database.run(
      `UPDATE letter SET state = ?, note = coalesce(?, note), changedMs = ? WHERE side = 'written' AND id = ? AND host = ? AND state IN (${earlier[state]})`,
      [state, note ?? null, nowMs, id, host],
    )
    return Number(changes) > 0
  }

  /** Notes why a letter could not be delivered. */
  fail(id: string, host: AgentId, note: string, nowMs: number): void {
    this.#database.run(
      `UPDATE letter SET state = 'refused', note = ?, changedMs = ? WHERE side = 'written' AND id = ? AND host = ?`,
      [note, nowMs, id, host],
    )
  }

  drop({ cursor }: Pick<WrittenLetter, 'cursor'>): void {
    this.#database.run('DELETE FROM letter WHERE cursor = ?', [cursor])
  }

  /** The letter with the most hops that an assistant has read since `sinceMs`. */
  causeOf(box: AgentId, sinceMs: number): Cause | undefined {
    const row = this.#database
      .statement(
        `SELECT chain, hops, trace FROM letter WHERE side = 'received' AND box = ?
       AND state IN ('handed', 'shown', 'acted') AND changedMs > ? ORDER BY hops DESC, cursor DESC LIMIT 1`,
      )
      .get(box, sinceMs)
    if (row === undefined) return undefined
    const { chain, hops, trace } = row
    return {
      chain: String(chain),
      hops: Number(hops),
      ...(trace === '' ? {} : { trace: String(trace) }),
    }
  }

  countChain(chain: string, sinceMs: number): number {
    return this.#count(`side = 'written' AND chain = ? AND sentMs > ?`, [chain, sinceMs])
  }

  /** The letters that wait until an owner is accepted: those of one stranger, or of all. */
  countHeld(of?: { readonly owner: AgentId; readonly host: AgentId }): number {
    const held = `side = 'received' AND state = 'held'`
    if (of === undefined) return this.#count(held, [])
    // A machine can make itself new owners at will.
    return this.#count(`${held} AND (owner = ? OR host = ?)`, [of.owner, of.host])
  }

  /** Unread letters in a mailbox that the assistants of one owner have written. */
  countUnread(box: AgentId, owner: AgentId): number {
    const where = `side = 'received' AND box = ? AND state IN ${unreadStates} AND owner = ?`
    return this.#count(where, [box, owner])
  }

  countPair(box: AgentId, other: AgentId, sinceMs: number): number {
    return this.#count(`side = 'written' AND box = ? AND other = ? AND sentMs > ?`, [
      box,
      other,
      sinceMs,
    ])
  }

  /** The last letters of each conversation, newest first. */
  threads(
    limit: number,
  ): { readonly thread: string; readonly count: number; readonly lastMs: number }[] {
    return this.#database
      .statement(
        `SELECT thread, count(DISTINCT id) AS count, max(sentMs) AS lastMs FROM letter
         GROUP BY thread ORDER BY lastMs DESC LIMIT ?`,
      )
      .all(limit)
      .map((row) => ({
        thread: String(row.thread),
        count: Number(row.count),
        lastMs: Number(row.lastMs),
      }))
  }

  inThread(thread: string, limit: number): ReceivedLetter[] {
    return this.#all(`thread = ? GROUP BY id ORDER BY sentMs, cursor LIMIT ?`, [thread, limit]).map(
      receivedOf,
    )
  }

  /** Deletes letters that are done, so that the file does not grow for ever. */
  forget(beforeMs: number): void {
    this.#database.run(
      `DELETE FROM letter WHERE changedMs < ? AND state IN ('shown', 'acted', 'refused')`,
      [beforeMs],
    )
  }

  #add(
    side: Side,
    { id, thread, chain, hops, sentMs, trace = '' }: Letter,
    parcel: Parcel,
    columns: Readonly<Record<string, string | number>>,
  ): boolean {
    const values = { side, id, thread, chain, hops, sentMs, trace, ...columns }
    const names = Object.keys(values)
    const marks = names.map(() => '?').join()
    const bytes = encodeMsgpack(parcel)
    const changes = this.#database.run(
      `INSERT OR IGNORE INTO letter (${names.join()}, parcel, checksum) VALUES (${marks}, ?, ?)`,
      [...Object.values(values), bytes, checksumOf(bytes)] as SQLInputValue[],
    )
    return changes === 1
  }

  #all(where: string, values: readonly SQLInputValue[]): Record<string, unknown>[] {
    return this.#database.statement(`SELECT * FROM letter WHERE ${where}`).all(...values)
  }

  #count(where: string, values: readonly SQLInputValue[]): number {
    return Number(
      this.#database.statement(`SELECT count(*) AS n FROM letter WHERE ${where}`).get(...values)?.n,
    )
  }
}
