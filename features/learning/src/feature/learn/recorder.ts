// Keeps the record of a training up to date in its folder, where other processes read it.

import { PoisoningMutex, type Timer } from '@myelin/base'
import { systemClock } from '@myelin/base/system'
import type { Turn } from '../../rounds/events.ts'
import type { TrainingLine } from '../swarm/events.ts'
import { enterActivity, enterTurn } from './activity.ts'
import { enter, heartbeatMs, type TrainingRecord, writeRecord } from './training-record.ts'

const writeMsMin = 500

/** It writes nothing before the first change: a training that could not begin leaves nothing to go on with. */
export class Recorder implements AsyncDisposable {
  readonly record: TrainingRecord
  readonly #write: () => Promise<void>
  #timer: Timer | undefined
  #isDue = false
  #isQueued = false
  #isClosed = false
  readonly #writeMutex = new PoisoningMutex()

  constructor(record: TrainingRecord, home: string, name?: string) {
    this.record = record
    this.#write = () => writeRecord(home, record, name)
  }

  hear(line: TrainingLine): void {
    const isNews = enter(this.record, line)
    enterActivity(this.record, line, Date.now())
    if (isNews) this.save()
    else this.saveSoon()
  }

  readonly onTurn = (turn: Turn): void => {
    enterTurn(this.record, turn, Date.now())
    this.saveSoon()
  }

  /** Never rejects. */
  finish(epsilon?: number): Promise<void> {
    this.record.state = 'ended'
    if (epsilon !== undefined) this.record.epsilon = epsilon
    this.save()
    return this.#writeMutex.settled()
  }

  /** Writes follow each other, and a failure only means an older picture elsewhere. */
  save(): void {
    if (this.#isClosed) return
    this.#saveIn(heartbeatMs)
    if (this.#isQueued) return
    this.#isQueued = true
    void this.#writeMutex.run(() => {
      this.#isQueued = false
      this.record.updatedMs = Date.now()
      return this.#write().catch(() => {})
    })
  }

  saveSoon(): void {
    if (!this.#isDue && !this.#isClosed) this.#saveIn(writeMsMin)
  }

  /** Leaves the file to another process. */
  abandon(): void {
    this.#isClosed = true
    this.#timer?.cancel()
  }

  /** A training that has not ended by now has stopped. */
  async [Symbol.asyncDispose](): Promise<void> {
    if (this.record.state !== 'ended') this.record.state = 'stopped'
    if (this.#timer !== undefined) this.save()
    this.abandon()
    await this.#writeMutex.settled()
  }

  #saveIn(delayMs: number): void {
    this.#isDue = delayMs === writeMsMin
    this.#timer?.cancel()
    this.#timer = systemClock.setTimer(delayMs, () => this.save())
  }
}
