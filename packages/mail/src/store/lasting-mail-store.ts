// The mail of an agent in a file that may fail and recover: the disk is full or cannot be written,
// the file was removed, or another process still has it open. Until the file can be opened again,
// the store accepts and returns nothing, and says why.

import { existsSync } from 'node:fs'
import { dirname } from 'node:path'
import type { Clock, Logger, Random } from '@myelin/base'
import { type BackoffOptions, backoffMs } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { faultKindOf, Reopener } from '@myelin/storage'
import { mailEpochBytes } from '../mailbox/mail-codec.ts'
import type {
  DeadLetter,
  InboxMail,
  LaneName,
  Mail,
  MailStore,
  ReadLimits,
  UnreadPosition,
} from '../mailbox/ports.ts'
import { MailDatabase } from './mail-database.ts'

export interface LastingMailOptions {
  readonly path: string
  /** The home must exist, because a user who has deleted it does not want a new one. */
  readonly home?: string | undefined
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
}

const waits: BackoffOptions = { firstMs: 500, maxMs: 5000 }
/** A store that has worked for this long is tried again at once after a failure. */
const steadyMs = 60_000
/** Data that is written and deleted again after a failure, before mail is accepted. */
const probeBytes = 65_536
const staleReason =
  'the mailbox is an old copy with waiting mail, so recipients may take new mail for old; move the file away, with the files whose names begin like its own, to start with an empty mailbox'

export class LastingMailStore implements MailStore {
  setAside = 0
  isDamaged = false
  readonly #options: LastingMailOptions
  readonly #failed: ((error: Error) => void)[] = []
  readonly #recovered: (() => void)[] = []
  #sendable: ((to: AgentId) => void) | undefined
  #store: MailStore = closedStore(new Error('not open yet'))
  #epoch: Uint8Array = new Uint8Array(mailEpochBytes)
  /** The time at which it was opened. */
  #sinceMs = 0
  #attempts = 0
  #failure: Error | undefined
  readonly #reopener: Reopener
  #isClosed = false

  constructor(options: LastingMailOptions) {
    this.#options = options
    this.#reopener = new Reopener({
      clock: options.clock,
      pauseMs: () => backoffMs(this.#attempts, options.random, waits),
      open: () => this.#retry(),
    })
    try {
      this.#use(this.#open())
    } catch (error) {
      this.#fail(error as Error)
    }
  }

  get failure(): Error | undefined {
    return this.#failure
  }

  get epoch(): Uint8Array {
    return this.#epoch
  }

  watchFailure(failed: (error: Error) => void): void {
    this.#failed.push(failed)
  }

  watchRecovery(recovered: () => void): void {
    this.#recovered.push(recovered)
  }

  watchSendable(sendable: (to: AgentId) => void): void {
    this.#sendable = sendable
    this.#store.watchSendable?.(sendable)
  }

  async close(): Promise<void> {
    this.#isClosed = true
    this.#reopener.stop()
    await this.#store.close()
  }

  /** Throws an error that says what is wrong with the file. */
  #open(): MailDatabase {
    const { path, random, logger } = this.#options
    const setAside = (row: string) => {
      this.setAside += 1
      logger.log('error', 'mail-set-aside', { path, row })
    }
    const store = MailDatabase.open(path, { random, setAside })
    // If the disk fails, this may fail too.
    const closed = () => store.close().catch(() => {})
    store.watchFailure((error) => this.#fail(error, closed()))
    if (store.isStale) logger.log('warn', 'mailbox-restored', { path, reason: staleReason })
    return store
  }

  #use(store: MailDatabase): void {
    this.#store = store
    if (this.#sendable !== undefined) store.watchSendable(this.#sendable)
    this.#failure = undefined
    this.isDamaged = false
    this.#epoch = store.epoch
    this.#sinceMs = this.#options.clock.monotonicMs()
  }

  /** The file is closed, so that the next read shows what the disk has. */
  #fail(error: Error, closed = Promise.resolve()): void {
    if (this.#isClosed) return
    const { path, clock, logger } = this.#options
    const wasOpen = this.#store instanceof MailDatabase
    if (wasOpen && clock.monotonicMs() - this.#sinceMs > steadyMs) this.#attempts = 0
    this.#attempts += 1
    this.#store = closedStore(error, closed)
    this.#failure = error
    // The next opening may repair what an open store has met.
    this.isDamaged = !wasOpen && faultKindOf(error) === 'damaged'
    // A repeated failure is reported once.
    const level = this.#attempts === 1 ? 'error' : 'debug'
    logger.log(level, 'mailbox-failed', { path, reason: error.message })
    this.#reopener.start()
    if (wasOpen) for (const tell of this.#failed) tell(error)
  }

  async #retry(): Promise<void> {
    const { path, home = dirname(path), logger } = this.#options
    await this.#store.close().catch(() => {})
    if (this.#isClosed) return
    try {
      if (!existsSync(home)) throw new Error(`${home} is gone`)
      const store = this.#open()
      const isRoom = await hasRoom(store)
      if (!isRoom || this.#isClosed) return await store.close()
      this.#use(store)
    } catch (error) {
      return this.#fail(error as Error)
    }
    logger.log('info', 'mailbox-recovered', { path })
    try {
      for (const tell of this.#recovered) tell()
    } catch (error) {
      // A mailbox that has not read the file again would confirm mail by what it remembers.
      const closed = this.#store.close().catch(() => {})
      this.#fail(error as Error, closed)
    }
  }

  settled(): Promise<void> {
    return this.#store.settled()
  }

  syncBegun(): Promise<void> | undefined {
    return this.#store.syncBegun?.()
  }

  note(key: string, value: string | undefined): void {
    this.#store.note(key, value)
  }

  notes(prefix: string): ReadonlyMap<string, string> {
    return this.#store.notes(prefix)
  }

  outboxLanes(): ReturnType<MailStore['outboxLanes']> {
    return this.#store.outboxLanes()
  }

  postLazily(to: AgentId, mail: Mail): boolean {
    return this.#store.postLazily?.(to, mail) === true
  }

  post(to: AgentId, mail: Mail): void {
    this.#store.post(to, mail)
  }

  outgoing(lane: LaneName, from: number, limits: ReadLimits): readonly Mail[] {
    return this.#store.outgoing(lane, from, limits)
  }

  outboxFloor(lane: LaneName): number {
    return this.#store.outboxFloor(lane)
  }

  confirm(lane: LaneName, sequences: readonly number[]): void {
    this.#store.confirm(lane, sequences)
  }

  accept(from: AgentId, mail: Mail): number {
    return this.#store.accept(from, mail)
  }

  unreadTypes(): readonly string[] {
    return this.#store.unreadTypes()
  }

  unreadUse(): ReturnType<MailStore['unreadUse']> {
    return this.#store.unreadUse()
  }

  unread(position: UnreadPosition, limits: ReadLimits): readonly InboxMail[] {
    return this.#store.unread(position, limits)
  }

  finish(cursor: number): boolean {
    return this.#store.finish(cursor)
  }

  history(after: number, limits: ReadLimits): ReturnType<MailStore['history']> {
    return this.#store.history(after, limits)
  }

  bury(letter: Omit<DeadLetter, 'number'>): number {
    return this.#store.bury(letter)
  }

  deadLetters(after: number, messagesMax: number): readonly DeadLetter[] {
    return this.#store.deadLetters(after, messagesMax)
  }

  forget(number: number): boolean {
    return this.#store.forget(number)
  }
}

/** Returns false if the store has failed again, which it reports itself. */
async function hasRoom(store: MailDatabase): Promise<boolean> {
  try {
    store.note('room', 'x'.repeat(probeBytes))
    await store.settled()
    store.note('room', undefined)
    return true
  } catch {
    return false
  }
}

/** A store that holds and accepts nothing. It is closed when `closed` resolves. */
function closedStore(error: Error, closed = Promise.resolve()): MailStore {
  const refuse = () => {
    throw error
  }
  return {
    epoch: new Uint8Array(mailEpochBytes),
    settled: () => Promise.reject(error),
    close: () => closed,
    note: refuse,
    notes: () => new Map(),
    outboxLanes: () => [],
    post: refuse,
    outgoing: () => [],
    outboxFloor: () => 1,
    confirm: refuse,
    accept: refuse,
    unreadTypes: () => [],
    unreadUse: () => [],
    unread: () => [],
    finish: refuse,
    history: () => [],
    bury: refuse,
    deadLetters: () => [],
    forget: refuse,
  }
}
