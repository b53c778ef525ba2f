// Compares the positions that publishers send with what this agent has received, also in earlier
// sessions and runs. A sequence counts from its beginning if the publisher knew the subscription
// then, and otherwise from its first position, so a new subscription has no gap.

import type { Clock, Timer } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { sequencesMax, subscriptionsMax, trackedMax, unsubscribedMs } from '../limits.ts'
import type { Cursor } from './cursors.ts'
import type { GapListener, Gaps } from './gaps.ts'
import type { TopicMemory } from './ports.ts'
import type { Origin } from './position-codec.ts'
import { type Progress, PublisherRecord } from './publisher-record.ts'
import { isOwnTopic, patternsOfTopic, TopicTable } from './topic.ts'

export interface GapDetectorParts {
  readonly clock: Clock
  readonly gaps: Gaps
  readonly table: Pick<TopicTable<GapListener>, 'of' | 'has'>
}

export class GapDetector {
  readonly #parts: GapDetectorParts
  /** The publisher that has had nothing new for the longest time comes first. */
  readonly #records = new Map<AgentId, PublisherRecord>()
  /** Patterns that have ended. A program ends them before it closes its agent, so they are kept for a moment. */
  readonly #ended = new Set<string>()
  /** The publishers of an earlier run that no subscription has asked for yet. */
  readonly #earlier = new Set<AgentId>()
  #forgetting: Timer | undefined
  #size = 0
  #memory: TopicMemory | undefined

  constructor(parts: GapDetectorParts) {
    this.#parts = parts
  }

  restore(memory: TopicMemory): void {
    this.#memory = memory
    for (const [agent, stored] of memory.stored('publisher')) {
      const record = PublisherRecord.decode(stored)
      if (record === undefined) continue
      this.#records.set(agent, record)
      this.#size += record.size
      if (record.sequences.size > 0) this.#earlier.add(agent)
    }
  }

  /** The peers that have published for a pattern in an earlier run, and may be called. Each is returned once. */
  takeEarlierPublishers(pattern: string): AgentId[] {
    if (this.#earlier.size === 0) return []
    const isOfPattern = ({ topic }: Progress): boolean => patternsOfTopic(topic).includes(pattern)
    const found = [...this.#earlier].filter((agent) =>
      this.#records.get(agent)?.sequences.values().some(isOfPattern),
    )
    for (const agent of found) this.#earlier.delete(agent)
    return found.filter((agent) => this.#memory?.mayRemember(agent))
  }

  /** Called when a publisher has confirmed these patterns. */
  confirmed(from: AgentId, { epoch, serial }: Origin, patterns: readonly string[]): void {
    const { table } = this.#parts
    const tracked = patterns.filter((pattern) => !isOwnTopic(pattern) && table.has(pattern))
    const record = tracked.length > 0 ? this.#recordOf(from, epoch) : undefined
    if (record === undefined) return
    this.#change(from, record, () => {
      for (const pattern of tracked)
        if (!record.since.has(pattern)) record.since.set(pattern, serial)
    })
    this.#reportResets(from, record)
  }

  /** Reports what is missing before the next publication of the cursor, which has listeners. */
  check(cursor: Cursor): void {
    if (cursor.progress?.count === cursor.count) return
    const { from, serial, topic, count, excluded } = cursor
    const record = isOwnTopic(topic) ? undefined : this.#recordOf(from, cursor.epoch)
    if (record === undefined) return
    if (record.resets.has(topic)) this.#reportResets(from, record)
    const progress = record.sequences.get(serial) ?? this.#begin(record, cursor)
    const missed = count - progress.count - excluded
    cursor.progress = progress
    cursor.excluded = 0
    this.advance(cursor, count)
    if (missed <= 0) return
    const gap = { from, topic, reason: 'dropped', count: missed } as const
    this.#parts.gaps.report(this.#parts.table.of(topic), gap)
  }

  /** Notes that the publications up to this count are accounted for. */
  advance({ from, progress }: Cursor, count: number): void {
    if (progress === undefined || count <= progress.count || progress.count < 0) return
    progress.count = count
    if (progress.record.isStored) this.#store(from, progress.record, false)
  }

  /** Call this before a subscription begins, so that it continues none that has ended in this run. */
  forgetEnded(): void {
    if (this.#ended.size === 0) return
    const ended = tableOf(this.#ended)
    this.#ended.clear()
    this.#forgetting?.cancel()
    this.#forgetting = undefined
    const isUnused = (topic: string) => this.#parts.table.of(topic).size === 0
    for (const from of [...this.#records.keys()]) this.#forget(from, ended, isUnused)
  }

  ended(pattern: string): void {
    this.#ended.add(pattern)
    this.#forgetting ??= this.#parts.clock.setTimer(unsubscribedMs, () => this.forgetEnded())
  }

  /** Called with the patterns under which a peer may not publish, and the others. */
  withheld(from: AgentId, patterns: readonly string[], others: readonly string[]): void {
    if (patterns.length === 0 || !this.#records.has(from)) return
    const allowed = tableOf(others)
    this.#forget(from, tableOf(patterns), (topic) => allowed.of(topic).size === 0)
  }

  /** Forgets a publisher whose publications cannot be counted any more. */
  lose(from: AgentId): void {
    const record = this.#records.get(from)
    if (record !== undefined) this.#change(from, record, () => record.shrink(0))
  }

  close(): void {
    this.#forgetting?.cancel()
  }

  /** Undefined for what is left of the run before. */
  #recordOf(from: AgentId, epoch: string): PublisherRecord | undefined {
    const record = this.#records.get(from) ?? new PublisherRecord(epoch)
    if (epoch === record.epoch) return record
    if (epoch === record.lastEpoch) return undefined
    this.#change(from, record, () => record.restart(epoch))
    return record
  }

  #begin(record: PublisherRecord, { from, serial, topic, count }: Cursor): Progress {
    const isExpected = (pattern: string) =>
      this.#parts.table.has(pattern) && serial >= (record.since.get(pattern) ?? Infinity)
    const isWhole = serial >= record.floor && patternsOfTopic(topic).some(isExpected)
    const progress = { topic, record, count: isWhole ? 0 : count }
    this.#change(from, record, () => record.sequences.set(serial, progress))
    return progress
  }

  #reportResets(from: AgentId, record: PublisherRecord): void {
    for (const topic of record.resets) {
      const listeners = this.#parts.table.of(topic)
      if (listeners.size === 0) continue
      this.#change(from, record, () => record.resets.delete(topic))
      this.#parts.gaps.report(listeners, { from, topic, reason: 'reset' })
    }
  }

  #forget(from: AgentId, patterns: TopicTable<true>, isUnused: (topic: string) => boolean): void {
    const record = this.#records.get(from)
    if (record === undefined) return
    const isGone = (topic: string) => patterns.of(topic).size > 0 && isUnused(topic)
    this.#change(from, record, () => {
      for (const pattern of patterns.patterns) record.since.delete(pattern)
      for (const [serial, { topic }] of record.sequences) if (isGone(topic)) record.drop(serial)
      for (const topic of record.resets) if (isGone(topic)) record.resets.delete(topic)
    })
  }

  /** Makes a change that adds or removes entries, and keeps the limits. */
  #change(from: AgentId, record: PublisherRecord, change: () => unknown): void {
    const before = record.size
    change()
    record.shrink(sequencesMax + subscriptionsMax)
    this.#size += record.size - before
    this.#records.delete(from)
    if (record.size > 0) this.#records.set(from, record)
    // Without its first record of a publisher, an agent that crashes would not notice a gap.
    this.#store(from, record, record.size > before && record.sequences.size <= 1)
    if (this.#size > trackedMax) this.lose(this.#records.keys().next().value as AgentId)
  }

  #store(from: AgentId, record: PublisherRecord, isUrgent: boolean): void {
    record.isStored = false
    const read = () => {
      record.isStored = true
      return record.size > 0 ? record.encode() : undefined
    }
    this.#memory?.changed('publisher', from, read, isUrgent)
  }
}

function tableOf(patterns: Iterable<string>): TopicTable<true> {
  const table = new TopicTable<true>()
  for (const pattern of patterns) table.add(pattern, true)
  return table
}
