// What a subscriber knows of one run of a publisher, and its stored form.

import { isTopic, isTopicPattern } from './topic.ts'

/** How far a sequence has been received. */
export interface Progress {
  readonly topic: string
  readonly record: PublisherRecord
  /** -1 once the record has dropped it. */
  count: number
}

export class PublisherRecord {
  epoch: string
  /** Publications of the run before may still be queued. */
  lastEpoch: string | undefined
  /** Sequences below this serial may have been dropped here, so their start is not known. */
  floor = 0
  /** By pattern, the first sequence that has begun while the publisher knew the pattern. */
  readonly since = new Map<string, number>()
  /** By serial. */
  readonly sequences = new Map<number, Progress>()
  /** Topics of earlier runs whose subscriptions have yet to learn of the restart. */
  readonly resets = new Set<string>()
  isStored = true

  constructor(epoch: string) {
    this.epoch = epoch
  }

  /** Skips what is damaged. */
  static decode(stored: unknown): PublisherRecord | undefined {
    const { epoch, floor, since, sequences, resets } = Object(stored)
    if (typeof epoch !== 'string' || !isCount(floor)) return undefined
    const record = new PublisherRecord(epoch)
    record.floor = floor
    for (const [pattern, serial] of listOf(since).map(listOf))
      if (typeof pattern === 'string' && isTopicPattern(pattern) && isCount(serial))
        record.since.set(pattern, serial)
    for (const [serial, topic, count] of listOf(sequences).map(listOf))
      if (isCount(serial) && typeof topic === 'string' && isTopic(topic) && isCount(count))
        record.sequences.set(serial, { topic, record, count })
    for (const topic of listOf(resets))
      if (typeof topic === 'string' && isTopic(topic)) record.resets.add(topic)
    return record
  }

  get size(): number {
    return this.since.size + this.sequences.size + this.resets.size
  }

  encode(): unknown {
    const { epoch, floor } = this
    const sequences = [...this.sequences].map(([serial, one]) => [serial, one.topic, one.count])
    return { epoch, floor, since: [...this.since], sequences, resets: [...this.resets] }
  }

  /** All that the new run publishes under the known patterns is expected. */
  restart(epoch: string): void {
    for (const { topic } of this.sequences.values()) this.resets.add(topic)
    for (const serial of this.sequences.keys()) this.drop(serial)
    for (const pattern of this.since.keys()) this.since.set(pattern, 0)
    this.lastEpoch = this.epoch
    this.epoch = epoch
    this.floor = 0
  }

  drop(serial: number): void {
    const progress = this.sequences.get(serial)
    if (progress !== undefined) progress.count = -1
    this.sequences.delete(serial)
    this.floor = Math.max(this.floor, serial + 1)
  }

  /** Drops the oldest entries beyond a size. */
  shrink(sizeMax: number): void {
    for (const entries of [this.resets, this.sequences, this.since])
      for (const key of entries.keys()) {
        if (this.size <= sizeMax) return
        if (typeof key === 'number') this.drop(key)
        else (entries as Set<string>).delete(key)
      }
  }
}

function listOf(value: unknown): unknown[] {
  return Array.isArray(value) ? value : []
}

function isCount(value: unknown): value is number {
  return Number.isSafeInteger(value) && (value as number) >= 0
}
