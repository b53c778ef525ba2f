// Polls the awake shared-memory streams of one thread. Shared memory does not report changes, so
// all streams are checked once in each turn of the event loop. If there is nothing, the check is
// repeated for a few microseconds. That wait has one limit for all streams together. It comes
// before any delivery, so that promises and sockets get their turn right after it.
//
// Waiting on a processor that other processes need would keep them from working, possibly even the
// one whose answer is expected. So a turn without success yields the processor. If that took time
// because another process has run, the next turns yield at once.

import { systemClock, Veto } from '@myelin/base/system'
import { shmContendedUs } from './limits.ts'
import { yieldProcessor } from './shm-native.ts'

/** A stream that has to be polled. */
export interface Pollable {
  /** How long this stream may wait within one turn, in microseconds. */
  readonly spinUs: number
  /** Whether there is something to do. It has to be fast and without side effects. */
  readonly isReady: boolean
  /**
   * Does what there is to do. Returns false if the stream sleeps or is closed, and needs no more
   * turns.
   */
  turn(nowMs: number): boolean
}

class Poller {
  readonly #awake = new Set<Pollable>()
  #isScheduled = false
  #isContended = true

  /** Polls `stream` until its `turn` returns false. Never calls it synchronously. */
  add(stream: Pollable): void {
    this.#awake.add(stream)
    if (this.#isScheduled) return
    this.#isScheduled = true
    setImmediate(this.#run)
  }

  readonly #run = (): void => {
    const nowMs = this.#await()
    for (const stream of this.#awake) if (!stream.turn(nowMs)) this.#awake.delete(stream)
    this.#isScheduled = this.#awake.size > 0
    if (this.#isScheduled) setImmediate(this.#run)
  }

  /** Returns the time when a stream is ready or the wait is over. */
  #await(): number {
    let nowMs = systemClock.monotonicMs()
    let spinUs = 0
    for (const stream of this.#awake) {
      if (stream.isReady) return nowMs
      if (stream.spinUs > spinUs) spinUs = stream.spinUs
    }
    const deadlineMs = this.#isContended ? nowMs : nowMs + spinUs / 1_000
    while (nowMs < deadlineMs) {
      for (const stream of this.#awake) if (stream.isReady) return nowMs
      nowMs = systemClock.monotonicMs()
    }
    yieldProcessor()
    const afterMs = systemClock.monotonicMs()
    this.#isContended = (afterMs - nowMs) * 1_000 > shmContendedUs
    return afterMs
  }
}

/**
 * The poller of this thread. Streams of one thread that wait for each other must not wait one after
 * the other.
 */
export const poller = new Poller()

/** While it is raised, sockets and shared memory of this thread sleep as soon as they have no data. */
export const pollingVeto: Veto = new Veto()
