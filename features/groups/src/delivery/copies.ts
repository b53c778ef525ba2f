// Messages that some of their readers have not confirmed. Beyond the limits, the
// oldest loses its content first and keeps its id, so that a gap can still be named.
//
//   unconfirmed/ID   u64 order · u64 sent, ms · readers (32 each)        copy/ID   the plaintext

import { ByteReader, ByteWriter } from '@myelin/base'
import { type AgentId, agentIdOf, publicKeyOf } from '@myelin/identity'
import { copiesMax, copyBytesMax } from '../limits.ts'
import type { Changes, GroupRecords } from '../storage/group-records.ts'

export interface Unconfirmed {
  readonly id: string
  readonly order: number
  readonly sentMs: number
  readonly readers: Set<AgentId>
}

export interface CopiesParts {
  /** Stands before the names of the records. */
  readonly folder: string
  /** The limits for the ids, and for the sum of their readers. */
  readonly messagesMax: number
  readonly readersMax: number
  /** Called when the content of a message is deleted. */
  released(id: string, changes: Changes): void
  /** Called when a message has lost a reader. */
  narrowed?(message: Unconfirmed): void
}

const prefix = 'unconfirmed/'

export class Copies {
  readonly #records: Pick<GroupRecords, 'bytes'>
  readonly #parts: CopiesParts
  /** Both have the oldest first. */
  readonly #messages = new Map<string, Unconfirmed>()
  readonly #plaintexts = new Map<string, Uint8Array>()
  /** Messages whose records name readers that have confirmed them since. */
  readonly #stale = new Set<Unconfirmed>()
  #order = 0
  #bytes = 0
  #readerCount = 0

  constructor(records: GroupRecords, loaded: ReadonlyMap<string, Uint8Array>, parts: CopiesParts) {
    const { folder } = parts
    this.#records = { bytes: (name, ...rest) => records.bytes(`${folder}${name}`, ...rest) }
    this.#parts = parts
    const read = (name: string) =>
      records.decoded(loaded, name, (bytes) => decode(name.slice(folder.length), bytes)) ?? []
    const found = [...loaded.keys()]
      .filter((name) => name.startsWith(folder + prefix))
      .flatMap(read)
    for (const message of found.sort((a, b) => a.order - b.order))
      this.#adopt(message, loaded.get(`${folder}copy/${message.id}`))
  }

  get all(): ReadonlyMap<string, Unconfirmed> {
    return this.#messages
  }

  /** The oldest message, if there are too many. */
  get surplus(): Unconfirmed | undefined {
    const { messagesMax, readersMax } = this.#parts
    const isFull = this.#messages.size > messagesMax || this.#readerCount > readersMax
    return isFull ? this.#messages.values().next().value : undefined
  }

  plaintextOf(id: string): Uint8Array | undefined {
    return this.#plaintexts.get(id)
  }

  idsFor(reader: AgentId): string[] {
    return [...this.#messages.values()].flatMap(({ id, readers }) =>
      readers.has(reader) ? id : [],
    )
  }

  add(sent: Omit<Unconfirmed, 'order'>, plaintext: Uint8Array, changes: Changes): void {
    const message = { ...sent, order: this.#order }
    this.#adopt(message, plaintext)
    this.#records.bytes(`${prefix}${sent.id}`, encode(message), changes)
    this.#records.bytes(`copy/${sent.id}`, plaintext, changes)
    if (sent.readers.size === 0) this.#delete(message, changes)
    for (const id of this.#plaintexts.keys()) {
      if (this.#plaintexts.size <= copiesMax && this.#bytes <= copyBytesMax) break
      this.#discard(id, changes)
    }
  }

  /** Ends the wait for one reader. Returns false if the message did not wait for it. */
  settle(id: string, reader: AgentId, changes: Changes): boolean {
    const message = this.#messages.get(id)
    if (message === undefined || !message.readers.delete(reader)) return false
    this.#readerCount -= 1
    this.#parts.narrowed?.(message)
    if (message.readers.size === 0) this.#delete(message, changes)
    else this.#stale.add(message)
    return true
  }

  /** Stores the lists of readers. In a large group, that is too much for each single receipt. */
  save(changes: Changes): void {
    for (const message of this.#stale)
      this.#records.bytes(`${prefix}${message.id}`, encode(message), changes)
    this.#stale.clear()
  }

  #adopt(message: Unconfirmed, plaintext: Uint8Array | undefined): void {
    this.#messages.set(message.id, message)
    this.#order = message.order + 1
    this.#readerCount += message.readers.size
    this.#bytes += plaintext?.length ?? 0
    if (plaintext !== undefined) this.#plaintexts.set(message.id, plaintext)
  }

  #delete(message: Unconfirmed, changes: Changes): void {
    this.#messages.delete(message.id)
    this.#stale.delete(message)
    this.#records.bytes(`${prefix}${message.id}`, undefined, changes)
    this.#discard(message.id, changes)
  }

  #discard(id: string, changes: Changes): void {
    this.#bytes -= this.#plaintexts.get(id)?.length ?? 0
    this.#plaintexts.delete(id)
    this.#records.bytes(`copy/${id}`, undefined, changes)
    this.#parts.released(id, changes)
  }
}

function encode({ order, sentMs, readers }: Unconfirmed): Uint8Array {
  const writer = new ByteWriter().u53(order).u53(sentMs)
  for (const reader of readers) writer.put(publicKeyOf(reader))
  return writer.finish()
}

function decode(name: string, bytes: Uint8Array): Unconfirmed | undefined {
  const reader = new ByteReader(bytes)
  const [order, sentMs, readers] = [reader.u53(), reader.u53(), new Set<AgentId>()]
  while (reader.isValid && reader.remaining >= 32) readers.add(agentIdOf(reader.take(32).slice()))
  const isSound = reader.isComplete && readers.size > 0
  return isSound ? { id: name.slice(prefix.length), order, sentMs, readers } : undefined
}
