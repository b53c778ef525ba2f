// Messages of a group that were not read yet, and its dead letters. They are in the store from the
// moment at which their key is deleted until a reader ends them.

import { type Clock, concatBytes, hexDecode, hexEncode } from '@myelin/base'
import { type AgentId, agentIdOf, publicKeyOf } from '@myelin/identity'
import {
  type Drain,
  joinGaps,
  type MessageReader,
  type QueueEntry,
  type QueueOutcome,
  type QueueReaderOptions,
  type ReaderGap,
  ReadQueue,
  type Taken,
} from '@myelin/mail/reading'
import { GroupError } from '../errors.ts'
import { deadLettersMax, unreadMessagesMax } from '../limits.ts'
import { type Changes, documentOf, type GroupRecords } from '../storage/group-records.ts'
import { decodeLetter, encodeLetter, type Letter } from './letter.ts'

/** A message of a group. */
export interface GroupMessage extends Letter {
  /** The sender, which the signature in the group proves. */
  readonly from: AgentId
}

/** A message of a group that a reader has taken. End it with `ack`, `release` or `refuse`. */
export interface TakenGroupMessage extends GroupMessage, Taken {}

export interface InboxParts {
  readonly clock: Clock
  readonly drain?: Drain | undefined
  readonly records: GroupRecords
  /** Whether the store repeats a write that has failed, so that reading can go on meanwhile. */
  readonly recovers: boolean
  /** Stores what `collect` adds, in turn with the group's other changes. */
  write(collect: (changes: Changes) => void): Promise<void>
  /** Called when `hasReader` may have changed. */
  readerChanged(): void
}

/** A message for an inbox, with what another one has noted about it. */
export interface Unread extends Partial<Omit<QueueEntry, 'cursor'>> {
  readonly message: GroupMessage
}

interface Entry extends QueueEntry {
  readonly message: GroupMessage
}

type Kind = 'inbox' | 'dead'

export class Inbox {
  readonly #parts: InboxParts
  readonly #unread: ReadQueue<Entry>
  readonly #dead: ReadQueue<Entry>
  readonly #readers = new Set<Disposable>()
  #sole: Disposable | undefined
  #lastCursor: number
  #deadLettersDropped: number
  /** What is missing before the next message. */
  #gap: ReaderGap | undefined
  /** The changes of readers that wait for their write. */
  #pending: Changes | undefined
  #writing: Promise<void> = Promise.resolve()

  constructor(parts: InboxParts, loaded: ReadonlyMap<string, Uint8Array>) {
    const { clock, drain, records } = parts
    const shared = { clock, drain, settled: () => this.#writing }
    this.#parts = parts
    this.#unread = new ReadQueue({
      ...shared,
      count: (entry) =>
        this.#change((changes) => this.#saveAttempts(entry, changes)).catch((error) => {
          if (!parts.recovers) throw error
        }),
      finish: (entry, outcome) =>
        void this.#change((changes) => this.#finish(entry, outcome, changes)),
    })
    this.#dead = new ReadQueue({
      ...shared,
      keepsRefused: true,
      count: () => undefined,
      finish: (entry) => void this.#change((changes) => this.#delete('dead', entry, changes)),
    })
    const documentAt = <Value>(name: string) =>
      records.decoded(loaded, name, () => documentOf<Value>(loaded, name))
    this.#lastCursor = Number(documentAt('last-cursor')) || 0
    this.#deadLettersDropped = Number(documentAt('dead-dropped')) || 0
    this.#gap = documentAt('next-gap')
    for (const name of [...loaded.keys()].sort()) {
      const [, kind, number] = /^(inbox|dead)\/(\d+)$/.exec(name) ?? []
      if (number === undefined) continue
      const cursor = Number(number) + 1
      this.#lastCursor = Math.max(this.#lastCursor, cursor)
      const message = records.decoded(loaded, name, decodeMessage)
      const { attempts = 0, gap } = documentAt<Partial<Entry>>(keyOf('attempts', cursor)) ?? {}
      const queue = kind === 'dead' ? this.#dead : this.#unread
      if (message !== undefined) queue.add({ cursor, attempts, gap, message })
    }
  }

  get size(): number {
    return this.#unread.size
  }

  get deadLetters(): number {
    return this.#dead.size
  }

  /** The dead letters that had to make room for newer ones. */
  get deadLettersDropped(): number {
    return this.#deadLettersDropped
  }

  get hasReader(): boolean {
    return this.#readers.size > 0
  }

  /** Removes all unread messages, so that they can be added to the inbox of a renewed group. */
  takeAll(changes: Changes): readonly Unread[] {
    const entries = this.#unread.clear()
    for (const entry of entries) this.#delete('inbox', entry, changes)
    return entries
  }

  /** Returns the unread message that had to make room. */
  add({ message, attempts = 0, gap }: Unread, changes: Changes): GroupMessage | undefined {
    this.#lastCursor += 1
    const entry = { cursor: this.#lastCursor, attempts, gap: joinGaps(this.#gap, gap), message }
    if (this.#gap !== undefined) this.#parts.records.bytes('next-gap', undefined, changes)
    this.#gap = undefined
    this.#unread.add(entry)
    this.#save('inbox', entry, changes)
    this.#parts.records.document('last-cursor', this.#lastCursor, changes)
    if (entry.gap !== undefined || attempts > 0) this.#saveAttempts(entry, changes)
    const [oldest, next] = this.size > unreadMessagesMax ? this.#unread.dropOldest() : []
    if (oldest !== undefined) this.#delete('inbox', oldest, changes)
    if (next !== undefined) this.#saveAttempts(next, changes)
    return oldest?.message
  }

  /** Lets the next message say that one is missing before it. */
  noteGap(reason: ReaderGap['reason']): void {
    this.#gap = joinGaps(this.#gap, { reason, count: 1 })
    void this.#change(() => {})
  }

  /** Wakes the readers. Called when new messages are in the store. */
  announce(): void {
    this.#unread.wake()
  }

  reader(options: QueueReaderOptions): MessageReader<TakenGroupMessage> {
    const present = (entry: Entry): GroupMessage => {
      // The reader may change its payload, and a later one may get the same message.
      return { ...entry.message, payload: entry.message.payload.slice() }
    }
    if (options.deadLetters === true) return this.#dead.reader({ attemptsMax: Infinity, present })
    const closed = () => {
      this.#readers.delete(reader)
      if (this.#sole === reader) this.#sole = undefined
      this.#parts.readerChanged()
    }
    const reader = this.#unread.reader({ attemptsMax: options.attemptsMax, present, closed })
    this.#readers.add(reader)
    this.#parts.readerChanged()
    return reader
  }

  /** The reader of `messages`, of which there is one at a time. */
  soleReader(): MessageReader<TakenGroupMessage> {
    if (this.#sole !== undefined) {
      const message = 'the messages of this group have a reader already; end that loop first'
      throw new GroupError('GROUP_STATE', message, { kind: 'usage' })
    }
    const reader = this.reader({})
    this.#sole = reader
    return reader
  }

  /** Closes the present readers. */
  interrupt(): void {
    for (const reader of this.#readers) reader[Symbol.dispose]()
  }

  /** Resolves when the last changes of the readers are stored. */
  async close(): Promise<void> {
    this.#unread.close()
    this.#dead.close()
    await this.#writing.catch(() => {})
  }

  #finish(entry: Entry, outcome: QueueOutcome, changes: Changes): void {
    this.#delete('inbox', entry, changes)
    if (outcome === 'acknowledged') return
    const { cursor, message } = entry
    this.#dead.add({ cursor, attempts: 0, message })
    this.#save('dead', entry, changes)
    const [oldest] = this.#dead.size > deadLettersMax ? this.#dead.dropOldest() : []
    if (oldest !== undefined) {
      this.#delete('dead', oldest, changes)
      this.#deadLettersDropped += 1
      this.#parts.records.document('dead-dropped', this.#deadLettersDropped, changes)
    }
    this.#dead.wake()
  }

  /** The end of one message and the attempt of the next share a write. */
  #change(change: (changes: Changes) => void): Promise<void> {
    if (this.#pending === undefined) {
      const pending: Changes = new Map()
      const collect = (changes: Changes) => {
        this.#pending = undefined
        for (const [key, value] of pending) changes.set(key, value)
        if (this.#gap !== undefined) this.#parts.records.document('next-gap', this.#gap, changes)
      }
      this.#pending = pending
      this.#writing = new Promise<void>((resolve) => this.#parts.clock.defer(resolve)).then(() =>
        this.#parts.write(collect),
      )
      this.#writing.catch(() => {})
    }
    change(this.#pending)
    return this.#writing
  }

  #save(kind: Kind, { cursor, message }: Entry, changes: Changes): void {
    const value = concatBytes(publicKeyOf(message.from), encodeLetter(message))
    this.#parts.records.bytes(keyOf(kind, cursor), value, changes)
  }

  #saveAttempts({ cursor, attempts, gap }: Entry, changes: Changes): void {
    this.#parts.records.document(keyOf('attempts', cursor), { attempts, gap }, changes)
  }

  #delete(kind: Kind, { cursor }: Entry, changes: Changes): void {
    for (const one of [kind, 'attempts'] as const)
      this.#parts.records.bytes(keyOf(one, cursor), undefined, changes)
  }
}

function keyOf(kind: Kind | 'attempts', cursor: number): string {
  return `${kind}/${String(cursor - 1).padStart(12, '0')}`
}

function decodeMessage(bytes: Uint8Array): GroupMessage | undefined {
  const letter = decodeLetter(bytes.subarray(32))
  return letter.ok ? { ...letter.value, from: agentIdOf(bytes.slice(0, 32)) } : undefined
}

export function randomId(random: { fill(target: Uint8Array): Uint8Array }): string {
  return hexEncode(random.fill(new Uint8Array(16)))
}

export function idOf(text: string): Uint8Array {
  return hexDecode(text) as Uint8Array
}
