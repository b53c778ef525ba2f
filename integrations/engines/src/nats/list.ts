// Lists the keys of a bucket as they were at one revision.
//
// A stream is no snapshot: a key that is written while it is read moves to the end, and the count of
// pending messages is only an estimate. So the list reads up to the newest message of its folder, and
// then asks whether that is still the newest. If not, it follows all changes of the bucket, until it
// has read up to a newest message without a gap, in which a key could have moved on again.

import type { KeyValue } from '@myelin/consensus'
import { Trouble, unanswered } from '../key-values/trouble.ts'
import type { NatsBucket } from './bucket.ts'
import { readFew } from './few.ts'
import { type NatsReader, openReader, type ReadMessage } from './reader.ts'

/** How many messages a slow server searches in a millisecond, for the last one of each key. */
const messagesPerMs = 50
/** How many messages are asked for at once. A server drops a client for which 64 MB wait. */
const batches = { keys: 5000, values: 48 }
const nothing = new Uint8Array()

export interface Listed {
  readonly entries: readonly KeyValue[]
  readonly revision: number
}

export async function listNats(
  bucket: NatsBucket,
  prefix: string,
  withValues: boolean,
): Promise<Listed> {
  const { clock, place, endMs, closed } = bucket.failover
  for (;;) {
    try {
      return await new Listing(bucket, prefix, withValues).run()
    } catch (error) {
      closed.throwIfAborted()
      if (!(error instanceof Trouble)) throw error
      if (clock.monotonicMs() >= endMs) throw unanswered(place, error.message)
    }
  }
}

class Listing {
  readonly #bucket: NatsBucket
  readonly #prefix: string
  readonly #filter: string
  readonly #withValues: boolean
  readonly #entries = new Map<string, KeyValue>()
  /** The last revision that was read. */
  #revision = 0

  constructor(bucket: NatsBucket, prefix: string, withValues: boolean) {
    this.#bucket = bucket
    this.#prefix = prefix
    this.#filter = bucket.keys.filter(prefix)
    this.#withValues = withValues
  }

  async run(): Promise<Listed> {
    const bucket = this.#bucket
    const { barrier, revision } = await bucket.present()
    const where = { prefix: this.#prefix, revision, barrier }
    const few = await bucket.ask((server, signal) => readFew(bucket, server, { ...where, signal }))
    if (few === undefined) {
      const question = { last_by_subj: this.#filter }
      const newest = await bucket.ask((server, signal) =>
        bucket.message(server, question, { barrier, signal }),
      )
      if (newest !== undefined) await this.#readFolder(newest.revision)
      this.#revision = Math.max(this.#revision, revision)
    } else {
      for (const { value, isDeleted, ...message } of [...few.lasts, ...(few.later ?? [])])
        this.#take({ ...message, value: isDeleted ? undefined : value })
      this.#revision = few.later?.at(-1)?.revision ?? revision
    }
    const end = few?.later === undefined ? await this.#newest() : 0
    if (end > this.#revision) await this.#readChanges(end)
    return { entries: [...this.#entries.values()], revision: this.#revision }
  }

  async #readFolder(end: number): Promise<void> {
    const settings = { deliver_policy: 'last_per_subject', filter_subject: this.#filter }
    const workMs = Math.round((this.#bucket.known?.state.messages ?? 0) / messagesPerMs)
    await using reader = await this.#open(settings, workMs)
    for await (const message of this.#messages(reader)) {
      this.#take(message)
      if (this.#revision >= end) return
    }
  }

  async #readChanges(firstEnd: number): Promise<void> {
    const { clock, endMs } = this.#bucket.failover
    const start = { deliver_policy: 'by_start_sequence', opt_start_seq: this.#revision + 1 }
    await using reader = await this.#open(start, 0)
    let end = firstEnd
    let hasGap = false
    for await (const message of this.#messages(reader)) {
      if (message.revision <= this.#revision) continue
      hasGap ||= message.revision > this.#revision + 1
      this.#take(message)
      if (this.#revision < end) continue
      if (hasGap) end = await this.#newest()
      if (this.#revision >= end) return
      hasGap = false
      if (clock.monotonicMs() >= endMs)
        throw new Trouble(
          'unsure',
          'keys change too fast for a list; raise the history of the bucket',
        )
    }
  }

  /** The revision of the newest message in the folder. */
  async #newest(): Promise<number> {
    return (await this.#bucket.last(this.#filter))?.revision ?? 0
  }

  #open(start: object, workMs: number): Promise<NatsReader> {
    const settings = { ...start, headers_only: !this.#withValues }
    return this.#bucket.ask(
      (server, signal) => openReader(this.#bucket, server, { settings, signal }),
      { workMs },
    )
  }

  /**
   * The requests have no limit of bytes or time: for a message that such a limit holds back, some
   * servers skip a key.
   */
  async *#messages(reader: NatsReader): AsyncIterable<ReadMessage> {
    const batch = this.#withValues ? batches.values : batches.keys
    for await (const message of reader.messages({ batch }, this.#bucket.failover.closed))
      if (message !== undefined) yield message
  }

  #take({ subject, value, revision }: ReadMessage): void {
    const key = this.#bucket.keys.decode(subject)
    if (value === undefined) this.#entries.delete(key)
    else if (key.startsWith(this.#prefix))
      this.#entries.set(key, { key, value: this.#withValues ? value : nothing, revision })
    this.#revision = revision
  }
}
