// A coordination store with the clock of its member, which tells the time between two commands.
//
// Members do not send the time of their own clocks, since one that is ahead would end the locks of
// all others. They add to the last time that the store was told how long ago that was.

import { type Clock, emptyBytes } from '@myelin/base'
import type { CommandOrigin, CommandSender, Lookahead, StateMachine } from '../replica/ports.ts'
import { isForged } from './authorship.ts'
import { decodeCommand, encodeCommand, encodeResult } from './commands.ts'
import type { CoordinationStore } from './coordination-store.ts'
import { isFenced, resolveFenced } from './fenced-writes.ts'
import { isSoundTime } from './store-fields.ts'
import { hasRaftRoom } from './store-room.ts'

/**
 * Takes the place of a command for which there is no room. Members of all versions refuse it, since no
 * value has this revision.
 */
const noRoom = encodeCommand({ op: 'put', key: '', value: emptyBytes, if: -1, nowMs: 0 })

export class TimedStore implements StateMachine {
  readonly store: CoordinationStore
  readonly version: number
  readonly #clock: Clock
  readonly #began: (command: Uint8Array) => void
  #toldMs = 0
  #atMs = 0

  /** `began` gets the first command that the store takes, which is the same on all members. */
  constructor(store: CoordinationStore, clock: Clock, began = (_command: Uint8Array) => {}) {
    this.#began = began
    this.store = store
    this.version = store.version
    this.#clock = clock
  }

  /** Whether the store has a time. */
  get isKnown(): boolean {
    return this.#toldMs > 0 && !this.isStopped
  }

  /** Whether the time of the store is so late that no duration can be added to it. */
  get isStopped(): boolean {
    return !isSoundTime(this.#toldMs)
  }

  /** It begins with the wall clock of the member that sends the first command. */
  get nowMs(): number {
    if (!this.isKnown) return this.#clock.wallMs()
    return Math.floor(this.#toldMs + this.#clock.monotonicMs() - this.#atMs)
  }

  /**
   * The log of Raft has no authors, so its leader checks a command while it knows the sender. What
   * it lets in has the members as its voters, and no later time than its own.
   */
  screen(bytes: Uint8Array, sender: CommandSender): Uint8Array | undefined {
    const command = decodeCommand(bytes)
    if (command === undefined) return bytes
    if (isForged(command, sender)) return undefined
    if (sender.isForLog === true && !hasRaftRoom(command, this.store)) return noRoom
    const nowMs = Math.min(command.nowMs, this.nowMs)
    if (command.op === 'propose') return encodeCommand({ ...command, nowMs, voters: sender.voters })
    return nowMs === command.nowMs ? bytes : encodeCommand({ ...command, nowMs })
  }

  needsLookahead(command: Uint8Array): boolean {
    return isFenced(command)
  }

  lookahead(): Lookahead {
    const ahead = this.store.copyOfLocks()
    return {
      apply: (command, index) => void ahead.apply(command, index),
      resolve: (bytes) => {
        const command = decodeCommand(bytes)
        if (command === undefined) return bytes
        return encodeCommand(resolveFenced(command, (key) => ahead.lock(key)?.fence))
      },
    }
  }

  admits(command: Uint8Array, origin: CommandOrigin): boolean {
    return this.store.admits(command, origin)
  }

  apply(command: Uint8Array, index: number, origin?: CommandOrigin): Uint8Array {
    const isNoRoom =
      command.length === noRoom.length && command.every((one, i) => one === noRoom[i])
    if (isNoRoom && origin === undefined)
      return encodeResult({ isDone: false, revision: 0, isFull: true })
    const wasNew = this.#isNew
    const result = this.store.apply(command, index, origin)
    if (wasNew && !this.#isNew) this.#began(command)
    this.#note()
    return result
  }

  snapshot(): Uint8Array {
    return this.store.snapshot()
  }

  snapshotSteps(): Generator<void, Uint8Array> {
    return this.store.snapshotSteps()
  }

  restore(snapshot: Uint8Array): void {
    this.store.restore(snapshot)
    this.#note()
  }

  isSnapshot(snapshot: Uint8Array): boolean {
    return this.store.isSnapshot(snapshot)
  }

  get #isNew(): boolean {
    return this.store.nowMs === 0 && !this.store.checksAuthors
  }

  #note(): void {
    if (this.store.nowMs === this.#toldMs) return
    this.#toldMs = this.store.nowMs
    this.#atMs = this.#clock.monotonicMs()
  }
}
