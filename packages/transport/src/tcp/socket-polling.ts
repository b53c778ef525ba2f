// Keeps the event loop awake for a moment after a socket has received data. An agent that answers a
// request often gets the next one soon, and sleeping and waking up would take as long as a message.
// Sockets report when they have data, so the loop only has to keep running.

import { kib } from '@myelin/base'
import { socketPollUs } from '../limits.ts'
import { canShareMemory } from '../shm-native.ts'
import { type Pollable, poller, pollingVeto } from '../shm-poller.ts'

/**
 * Short pauses count one, long ones subtract two: staying awake is worthwhile if most are short.
 */
const hopeMin = 4
const hopeMax = 12
const disappointment = 2
/** More bytes at once are a transfer and not an answer. */
const answerBytesMax = 16 * kib

export class SocketPolling implements Pollable {
  readonly spinUs = 0
  readonly isReady = false
  readonly #poller: Pick<typeof poller, 'add'>
  /** Called when it is first needed, because it takes a moment. */
  readonly #canYield: () => boolean
  #isAble: boolean | undefined
  #hope = 0
  #receivedMs = Number.NEGATIVE_INFINITY
  #saidBytes = 0
  #isAwake = false

  /** If the processor cannot be yielded, waiting would keep other processes from answering. */
  constructor(to: Pick<typeof poller, 'add'>, canYield: () => boolean) {
    this.#poller = to
    this.#canYield = canYield
  }

  /** Call this when bytes were written. */
  said(bytes: number): void {
    this.#saidBytes += bytes
  }

  /**
   * Call this when bytes have arrived, with that time and the time when the receiver had finished.
   */
  heard(bytes: number, atMs: number, doneMs: number): void {
    const pauseUs = (atMs - this.#receivedMs) * 1_000
    this.#receivedMs = doneMs
    const isTransfer = bytes > answerBytesMax || this.#saidBytes > answerBytesMax
    this.#saidBytes = 0
    // A transfer keeps the loop busy anyway, and needs the processor most.
    if (isTransfer || pollingVeto.isRaised) this.#hope = 0
    else if (pauseUs > socketPollUs) this.#hope = Math.max(0, this.#hope - disappointment)
    else if (this.#hope < hopeMax) this.#hope += 1
    if (this.#isAwake || this.#hope < hopeMin) return
    this.#isAble ??= this.#canYield()
    if (!this.#isAble) return
    this.#isAwake = true
    this.#poller.add(this)
  }

  turn(nowMs: number): boolean {
    this.#isAwake = this.#hope >= hopeMin && (nowMs - this.#receivedMs) * 1_000 < socketPollUs
    return this.#isAwake
  }
}

/** The instance of this thread. */
export const socketPolling = new SocketPolling(poller, canShareMemory)
