// The unread messages of a group or a retained topic, which several readers can share. A message is
// counted when it is handed out, so it comes a bounded number of times even if its reader dies.

import type { Clock, Timer } from '@myelin/base'
import { is, type OptionRules } from '@myelin/base/options'
import type { Drain } from '@myelin/connections'
import { FabricError } from '@myelin/connections'
import { type MessageEnds, type MessageOutcome, messageEnded, messageEnds } from './ends.ts'
import { readAttemptsMax } from './limits.ts'
import { checkedAttempts, Reader } from './reader.ts'

/** Messages that a reader has not got. */
export interface ReaderGap {
  /**
   * `dropped`: a limit has deleted them. `forbidden`: permissions keep them from this agent.
   * `unreadable`: they are damaged or forged. `reset`: their store was lost or restored.
   * `missing`: messages of a group have not arrived in time. Only these may still come.
   */
  readonly reason: 'dropped' | 'missing' | 'forbidden' | 'unreadable' | 'reset'
  /** At most so many are missing. After a `reset`, nobody knows. */
  readonly count?: number
}

/** What a reader adds to a message of a group or a retained topic. */
export interface Taken extends MessageEnds {
  /** Rises with every message. */
  readonly cursor: number
  /** How often a reader had the message before, and has failed or died. */
  readonly attempts: number
  /** Set if messages are missing right before this one. */
  readonly gap?: ReaderGap
}

/** Options of a reader of a group or a retained topic. */
export interface QueueReaderOptions {
  /** After so many readers have failed or died with a message, it is a dead letter. The default is 5. */
  readonly attemptsMax?: number | undefined
  /** Reads the dead letters instead. Only `ack` deletes one. */
  readonly deadLetters?: boolean | undefined
}

export const queueReaderRules: OptionRules<QueueReaderOptions> = {
  attemptsMax: is.number,
  deadLetters: is.flag,
}

export interface QueueEntry {
  readonly cursor: number
  attempts: number
  gap?: ReaderGap | undefined
}

export type QueueOutcome = MessageOutcome | 'failed'

export interface QueueStore<Entry> {
  readonly clock: Clock
  readonly drain?: Drain | undefined
  /** True for dead letters. One that is refused stays, and is handed out again when its reader has closed. */
  readonly keepsRefused?: boolean
  /** Stores the attempts of an entry. It is handed out when the promise has resolved. */
  count(entry: Entry): Promise<void> | undefined
  /** Deletes an entry, or makes it a dead letter. */
  finish(entry: Entry, outcome: QueueOutcome): void
  /** Resolves when all changes so far are durable. */
  settled(): Promise<void>
}

export interface QueueReading<Entry, Message> {
  readonly attemptsMax?: number | undefined
  /** Returns a new object for a reader, or undefined to refuse the entry. */
  present(entry: Entry): Message | undefined
  /** Called when there is nothing to hand out. It throws if nothing can come. */
  starve?(): void
  catchUp?(signal: AbortSignal | undefined): Promise<void>
  closed?(): void
}

interface Slot<Entry> {
  readonly entry: Entry
  readonly serial: number
  /** Identifies the delivery, while a reader has the entry. */
  holder: object | undefined
  pause: Timer | undefined
  outcome: QueueOutcome | 'dropped' | undefined
}

/** What one reader has. */
interface Holdings<Entry> {
  /** By the message that it got. */
  readonly held: Map<object, Slot<Entry>>
  /** The dead letters that it has refused. */
  readonly refused: Slot<Entry>[]
}

export class ReadQueue<Entry extends QueueEntry> {
  readonly #store: QueueStore<Entry>
  /** Those that have not ended, the oldest first. */
  readonly #all = new Set<Slot<Entry>>()
  /** Those that can be handed out, the oldest first, from `#head` on. */
  #ready: Slot<Entry>[] = []
  #head = 0
  #serial = 0
  /** The gap of an entry that no reader has got. */
  #unseen: ReaderGap | undefined
  #hasReleased = false
  readonly #watchers = new Set<() => void>()
  #end: { readonly failure?: unknown } | undefined

  constructor(store: QueueStore<Entry>) {
    this.#store = store
  }

  get size(): number {
    return this.#all.size
  }

  /** Call `wake` afterwards. */
  add(entry: Entry): void {
    this.#serial += 1
    const slot = {
      entry,
      serial: this.#serial,
      holder: undefined,
      pause: undefined,
      outcome: undefined,
    }
    this.#all.add(slot)
    this.#ready.push(slot)
  }

  /** Removes the oldest entry that no reader has. Returns it, and the next one, which notes the gap. */
  dropOldest(): readonly [dropped?: Entry | undefined, next?: Entry | undefined] {
    const [slot, next] = this.#all
      .values()
      .filter(({ holder }) => holder === undefined)
      .take(2)
    if (slot === undefined) return []
    this.#remove(slot, 'dropped')
    const gap = joinGaps(slot.entry.gap, { reason: 'dropped', count: 1 })
    if (next !== undefined) next.entry.gap = joinGaps(gap, next.entry.gap)
    return [slot.entry, next?.entry]
  }

  /** Removes all entries, and returns them. */
  clear(): Entry[] {
    const slots = [...this.#all]
    for (const slot of slots) this.#remove(slot, 'dropped')
    return slots.map(({ entry }) => entry)
  }

  wake(): void {
    for (const wake of this.#watchers) wake()
  }

  reader<Message extends object>(reading: QueueReading<Entry, Message>): Reader<Message & Taken> {
    const attemptsMax = checkedAttempts(reading.attemptsMax) ?? readAttemptsMax
    const holdings: Holdings<Entry> = { held: new Map(), refused: [] }
    const { held, refused } = holdings
    return new Reader({
      clock: this.#store.clock,
      drain: this.#store.drain,
      claim: () => this.#claim(reading, attemptsMax, holdings),
      watch: (wake) => {
        this.#watchers.add(wake)
        return { [Symbol.dispose]: () => void this.#watchers.delete(wake) }
      },
      isOver: () => {
        if (this.#end?.failure !== undefined) throw this.#end.failure
        return this.#end !== undefined
      },
      catchUp: async (signal) => await reading.catchUp?.(signal),
      advance: (message) => {
        const slot = held.get(message)
        held.delete(message)
        if (slot?.holder === message && this.#end === undefined) this.#finish(slot, 'acknowledged')
      },
      close: () => {
        for (const [message, slot] of held) if (slot.holder === message) this.#putBack(slot)
        held.clear()
        for (const slot of refused.splice(0)) this.#putBack(slot)
        // No limit of attempts ends a program that opens one reader after another.
        if (this.#store.keepsRefused === true) this.#hasReleased = true
        reading.closed?.()
      },
    })
  }

  /** Ends the readers, with an error if there is a `failure`. What they have does not count as failed. */
  close(failure?: unknown): void {
    if (this.#end !== undefined) return
    this.#end = { failure }
    for (const slot of this.#all) {
      slot.pause?.cancel()
      if (slot.holder !== undefined && failure === undefined) this.#uncount(slot)
      slot.holder = undefined
    }
    this.wake()
  }

  #claim<Message extends object>(
    reading: QueueReading<Entry, Message>,
    attemptsMax: number,
    holdings: Holdings<Entry>,
  ): (Message & Taken) | Promise<(Message & Taken) | undefined> | undefined {
    for (let slot = this.#shift(); slot !== undefined; slot = this.#shift()) {
      const { entry } = slot
      if (this.#unseen !== undefined) entry.gap = joinGaps(this.#unseen, entry.gap)
      this.#unseen = undefined
      const isSpent = entry.attempts >= attemptsMax
      const presented = isSpent ? undefined : reading.present(entry)
      if (presented === undefined) {
        this.#unseen = entry.attempts === 0 ? entry.gap : undefined
        if (this.#store.keepsRefused === true) holdings.refused.push(slot)
        else this.#finish(slot, isSpent ? 'failed' : 'refused')
        continue
      }
      const message = this.#hand(slot, presented, holdings)
      const counting = this.#store.count(entry) ?? this.#yieldAfterRelease()
      return counting?.then(() => (holdings.held.has(message) ? message : undefined)) ?? message
    }
    reading.starve?.()
    return undefined
  }

  /** A loop that only releases would let nothing else run. */
  #yieldAfterRelease(): Promise<void> | undefined {
    if (!this.#hasReleased) return undefined
    this.#hasReleased = false
    return new Promise((resolve) => this.#store.clock.setTimer(0, resolve))
  }

  #hand<Message extends object>(
    slot: Slot<Entry>,
    presented: Message,
    { held, refused }: Holdings<Entry>,
  ): Message & Taken {
    const { entry } = slot
    const ends = messageEnds({
      finish: async (outcome) => {
        held.delete(message)
        if (this.#end !== undefined) throw this.#end.failure ?? closed()
        const stays = outcome === 'refused' && this.#store.keepsRefused === true
        if (slot.outcome === undefined && stays) {
          if (slot.holder !== message) return
          slot.holder = undefined
          refused.push(slot)
        } else if (slot.outcome === undefined) this.#finish(slot, outcome)
        else if ((slot.outcome === 'failed' ? 'refused' : slot.outcome) !== outcome)
          throw messageEnded(
            `was ${slot.outcome === 'failed' ? 'given up' : slot.outcome}`,
            outcome,
          )
        await this.#store.settled()
      },
      release: (delayMs, isFailed) => {
        held.delete(message)
        if (slot.holder !== message) return false
        if (!isFailed) this.#uncount(slot)
        slot.holder = undefined
        if (delayMs > 0) slot.pause = this.#store.clock.setTimer(delayMs, () => this.#putBack(slot))
        else this.#putBack(slot)
        return true
      },
    })
    const { cursor, attempts, gap } = entry
    const message: Message & Taken = Object.assign(
      presented,
      ends,
      { cursor, attempts },
      gap && { gap },
    )
    slot.holder = message
    held.set(message, slot)
    entry.attempts += 1
    return message
  }

  #uncount({ entry }: Slot<Entry>): void {
    entry.attempts -= 1
    this.#hasReleased = true
    this.#store.count(entry)?.catch(() => {})
  }

  #shift(): Slot<Entry> | undefined {
    for (;;) {
      const slot = this.#ready[this.#head]
      if (slot === undefined) return undefined
      this.#head += 1
      if (this.#head * 2 >= this.#ready.length) this.#compact()
      if (slot.outcome === undefined) return slot
    }
  }

  #compact(): void {
    this.#ready = this.#ready.slice(this.#head)
    this.#head = 0
  }

  #putBack(slot: Slot<Entry>): void {
    slot.holder = slot.pause = undefined
    this.#compact()
    const later = this.#ready.findIndex(({ serial }) => serial > slot.serial)
    this.#ready.splice(later < 0 ? this.#ready.length : later, 0, slot)
    this.wake()
  }

  #finish(slot: Slot<Entry>, outcome: QueueOutcome): void {
    this.#remove(slot, outcome)
    this.#store.finish(slot.entry, outcome)
  }

  #remove(slot: Slot<Entry>, outcome: Slot<Entry>['outcome']): void {
    slot.pause?.cancel()
    slot.holder = undefined
    slot.outcome = outcome
    this.#all.delete(slot)
    // Without a reader, nothing else frees them.
    if (this.#ready.length > 2 * this.#all.size + 64) {
      this.#ready = this.#ready.slice(this.#head).filter((one) => one.outcome === undefined)
      this.#head = 0
    }
  }
}

/** One gap for two that follow each other. It has the reason of the first, unless the other is a reset or more final. */
export function joinGaps(
  first: ReaderGap | undefined,
  second: ReaderGap | undefined,
): ReaderGap | undefined {
  if (first === undefined || second === undefined) return first ?? second
  if (first.count === undefined || second.count === undefined) return { reason: 'reset' }
  const { reason } = first.reason === 'missing' ? second : first
  return { reason, count: first.count + second.count }
}

function closed(): FabricError {
  const message = 'the agent is closed, so this message can be delivered again'
  return new FabricError('FABRIC_CLOSED', message, { kind: 'usage' })
}
