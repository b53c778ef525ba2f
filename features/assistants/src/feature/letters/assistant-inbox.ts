// The letters of one running assistant: lists them, hands them over, and tells each listener once
// about each unread one.

import { type Clock, sleep, type Tracer } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import type { Assistant, LetterLine, LetterText } from '../../assistant.ts'
import { AssistantError } from '../../errors.ts'
import { shortId } from '../../framing.ts'
import type { Letter } from '../../letter.ts'
import type { Directory } from '../directory/directory.ts'
import type { MachineDatabase } from '../storage/machine-database.ts'
import type { ReceivedLetter } from '../storage/stored-letter.ts'
import { letterLine, letterText } from './letter-lines.ts'
import { messageFacts } from './letter-messages.ts'

export interface AssistantInboxParts {
  readonly id: AgentId
  readonly address: string
  readonly database: MachineDatabase
  readonly directory: Directory
  readonly clock: Clock
  readonly tracer: Tracer
}

type Listing = Awaited<ReturnType<Assistant['inbox']>>

/** Letters that arrive together are announced together. */
const gatherMs = 250
const listedMax = 50
const listenersMax = 16
const modelListener = 'model'
const repeatedNote =
  'This letter was handed over before, but its reader was interrupted. Check whether it is already done.'

export class AssistantInbox implements Disposable {
  readonly #parts: AssistantInboxParts
  readonly #waiting = new Set<() => void>()
  /**
   * The cursors of the unread letters that each listener knows. The highest would not be enough,
   * because a letter that has waited for a person becomes readable after later ones.
   */
  readonly #announced = new Map<string, Set<number>>()
  #isClosed = false

  constructor(parts: AssistantInboxParts) {
    this.#parts = parts
  }

  /** Wakes those who wait for letters. */
  notify(): void {
    for (const wake of this.#waiting) wake()
  }

  list(wanted: { after: number; limit: number; isAll: boolean }): Listing {
    const { database, id } = this.#parts
    const limit = Math.max(1, Math.min(Math.floor(wanted.limit), listedMax))
    return this.#listing(database.letters.received(id, { ...wanted, limit }))
  }

  /** Hands over all of the letters, or throws and hands over none. */
  read(ids: readonly string[], { isPeek }: { readonly isPeek: boolean }): LetterText[] {
    const { address, clock, database, directory, tracer } = this.#parts
    const nowMs = clock.wallMs()
    const found = ids.map((id) => this.find(id)).map((row) => ({ row, letter: this.open(row) }))
    return found.map(({ row, letter }) => {
      const { trace } = letter
      if (!isPeek) {
        database.letters.move(row, 'handed', ['unread'], nowMs)
        const attributes = { ...messageFacts, 'messaging.message.id': row.id }
        tracer.begin(`process ${address}`, { kind: 'consumer', parent: trace, attributes }).end()
      }
      // After a crash it is unknown whether the model got it.
      const note = row.state === 'handed' ? { note: repeatedNote } : {}
      const text = letterText(directory, letter, { cursor: row.cursor, nowMs, ...note })
      return trace === undefined ? text : { ...text, trace }
    })
  }

  async wait(options: Parameters<Assistant['wait']>[0]): Promise<Listing> {
    const { waitMs, listener = modelListener, signal } = options
    const { clock } = this.#parts
    const endMs = clock.monotonicMs() + waitMs
    while (!this.#isClosed) {
      if (this.#unannounced(listener).length > 0) {
        await sleep(clock, gatherMs, signal)
        // Meanwhile the letters may have been read, or announced by another call.
        const listing = this.#announce(listener)
        if (listing.letters.length > 0) return listing
        continue
      }
      const leftMs = endMs - clock.monotonicMs()
      if (leftMs <= 0) break
      await this.#news(leftMs, signal)
    }
    return this.#listing([])
  }

  announceAgain(cursors: readonly number[], listener = modelListener): void {
    for (const cursor of cursors) this.#announced.get(listener)?.delete(cursor)
    this.notify()
  }

  /** Throws `ASSISTANT_UNKNOWN`. */
  find(id: string): ReceivedLetter {
    const { database, id: box } = this.#parts
    const word = id.trim().toLowerCase()
    const found = /^[0-9a-f]{4,32}$/.test(word) ? database.letters.find(box, word) : []
    const [first, second] = found
    if (first !== undefined && second === undefined) return first
    const named = JSON.stringify(id.slice(0, 40))
    const message =
      first === undefined
        ? `you have no letter ${named}; use an id as the inbox lists it, such as ${shortId('1a2b3c4d')}`
        : `you have several letters ${named}; use a whole id: ${found.map((one) => one.id).join(', ')}`
    throw new AssistantError('ASSISTANT_UNKNOWN', message, { kind: 'usage' })
  }

  /** Throws `ASSISTANT_LETTER`. */
  open(row: ReceivedLetter): Letter {
    const letter = this.#parts.database.letters.open(row, row.host)
    if (letter !== undefined) return letter
    throw new AssistantError('ASSISTANT_LETTER', `letter ${row.id} is damaged and was set aside`)
  }

  [Symbol.dispose](): void {
    this.#isClosed = true
    this.notify()
  }

  #unannounced(listener: string): number[] {
    const { database, id } = this.#parts
    const known = this.#announced.get(listener)
    return database.letters.unreadCursors(id).filter((cursor) => !known?.has(cursor))
  }

  /** Only the letters that are listed count as announced. The next call lists the rest. */
  #announce(listener: string): Listing {
    const { database, id } = this.#parts
    const news = this.#unannounced(listener)
    if (this.#announced.size < listenersMax || this.#announced.has(listener)) {
      const later = new Set(news.slice(listedMax))
      const known = database.letters.unreadCursors(id).filter((cursor) => !later.has(cursor))
      this.#announced.set(listener, new Set(known))
    }
    const rowAt = (cursor: number) =>
      database.letters.received(id, { after: cursor - 1, limit: 1, isAll: false })
    return this.#listing(news.slice(0, listedMax).flatMap(rowAt))
  }

  #listing(rows: readonly ReceivedLetter[]): Listing {
    const { database, directory, id } = this.#parts
    const letters = rows.flatMap((row): LetterLine[] => {
      const letter = database.letters.open(row, row.host)
      return letter === undefined ? [] : [letterLine(directory, letter, row.cursor)]
    })
    return { letters, unread: database.letters.unread(id).count }
  }

  async #news(timeoutMs: number, signal: AbortSignal | undefined): Promise<void> {
    signal?.throwIfAborted()
    const { promise, resolve, reject } = Promise.withResolvers<void>()
    const timer = this.#parts.clock.setTimer(timeoutMs, resolve)
    const abort = () => reject(signal?.reason)
    signal?.addEventListener('abort', abort, { once: true })
    this.#waiting.add(resolve)
    try {
      await promise
    } finally {
      this.#waiting.delete(resolve)
      signal?.removeEventListener('abort', abort)
      timer.cancel()
    }
  }
}
