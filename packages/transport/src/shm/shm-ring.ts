// One direction of a shared-memory stream: a ring of bytes with one writer and one reader in
// different processes. Pure: works on any ArrayBuffer.
//
// The other side can write anything at any time. So each side keeps its own index in private memory
// and only publishes it. It reads each value of the other side once, and refuses an index that goes
// backwards or is impossible. Such a ring is broken for good (`isBroken`) and is not used any more.
// Bytes are copied out once before they are examined.
//
// Indices count bytes modulo 2^32 and the capacity is a power of two, so differences are correct
// even after a wraparound.
//
// Sleeping and waking: a side that wants to sleep sets a flag and checks again; a side that
// publishes reads the flag afterwards. Each store has to be visible before the load that follows
// (Dekker). So publishing uses `Atomics.exchange`, because a read-modify-write is a full barrier on
// every processor, even if the engine does not know that the memory is shared.

import { assert, ownBytes, pooledBytes } from '@myelin/base'

/** For a short chunk, memory of its own costs more than the copy. */
const pooledBytesMax = 2_048

/**
 * The 4-byte words of a cache line and the one that is fetched with it. So the two sides write to
 * separate lines.
 */
const lineWords = 32
/** The words of one ring's control block. */
export const ringControlWords = 3 * lineWords

// The writer's cache line.
const headWord = 0
const endedWord = 1
const blockedWord = 2
// The reader's cache lines: its index, which changes with every chunk, and its flag, which seldom
// changes.
const tailWord = lineWords
const asleepWord = 2 * lineWords

export interface RingPlace {
  readonly control: Int32Array
  /** Where the control block of this ring begins, in words. */
  readonly controlAt: number
  /** The bytes of this ring only. Their number is a power of two. */
  readonly data: Uint8Array
  /** The first value of both indices. It is 0, except in tests of the wraparound. */
  readonly start?: number
}

export class RingWriter {
  readonly capacity: number
  readonly #control: Int32Array
  readonly #at: number
  readonly #data: Uint8Array
  #head: number
  #tail: number
  #isBroken = false

  constructor({ control, controlAt, data, start = 0 }: RingPlace) {
    this.capacity = checkedCapacity(data)
    this.#control = control
    this.#at = controlAt
    this.#data = data
    this.#head = start | 0
    this.#tail = start | 0
  }

  /** Whether the reader's index was impossible. */
  get isBroken(): boolean {
    return this.#isBroken
  }

  /** The bytes that the reader has not taken yet. */
  get unread(): number {
    this.#look()
    return (this.#head - this.#tail) >>> 0
  }

  /**
   * Copies as much of `bytes` as fits, starting at `offset`, and returns the number. The reader
   * sees it after `publish`.
   */
  push(bytes: Uint8Array, offset = 0): number {
    const wanted = bytes.length - offset
    // The reader's cache line is only read if the known free space is not sufficient.
    if (this.#free() < wanted) this.#look()
    const count = this.#isBroken ? 0 : Math.min(wanted, this.#free())
    if (count === 0) return 0
    const from = this.#head & (this.capacity - 1)
    const first = Math.min(count, this.capacity - from)
    this.#data.set(first === bytes.length ? bytes : bytes.subarray(offset, offset + first), from)
    if (count > first) this.#data.set(bytes.subarray(offset + first, offset + count), 0)
    this.#head = (this.#head + count) | 0
    return count
  }

  publish(): void {
    Atomics.exchange(this.#control, this.#at + headWord, this.#head)
  }

  /** Marks the end. Call this after the last `publish`. */
  finish(): void {
    Atomics.exchange(this.#control, this.#at + endedWord, 1)
  }

  /** Tells the reader whether the writer waits for room. */
  setBlocked(isBlocked: boolean): void {
    Atomics.exchange(this.#control, this.#at + blockedWord, isBlocked ? 1 : 0)
  }

  get hasRoom(): boolean {
    this.#look()
    return !this.#isBroken && this.#free() > 0
  }

  /**
   * Returns whether the reader sleeps. The caller then has to wake it, because no other call
   * reports this.
   */
  takeSleeper(): boolean {
    const word = this.#at + asleepWord
    return Atomics.load(this.#control, word) !== 0 && Atomics.exchange(this.#control, word, 0) !== 0
  }

  #free(): number {
    return this.capacity - ((this.#head - this.#tail) >>> 0)
  }

  #look(): void {
    if (this.#isBroken) return
    const tail = Atomics.load(this.#control, this.#at + tailWord)
    if (tail === this.#tail) return
    if ((tail - this.#tail) >>> 0 > (this.#head - this.#tail) >>> 0) this.#isBroken = true
    else this.#tail = tail
  }
}

export class RingReader {
  readonly capacity: number
  readonly #control: Int32Array
  readonly #at: number
  readonly #data: Uint8Array
  #head: number
  #tail: number
  #isBroken = false
  #isFinal = false
  #isEnded = false

  constructor({ control, controlAt, data, start = 0 }: RingPlace) {
    this.capacity = checkedCapacity(data)
    this.#control = control
    this.#at = controlAt
    this.#data = data
    this.#head = start | 0
    this.#tail = start | 0
  }

  /** Whether the writer's index was impossible. */
  get isBroken(): boolean {
    return this.#isBroken
  }

  /** Whether the writer has ended. There may still be unread bytes. */
  get isEnded(): boolean {
    this.#isEnded ||= !this.#isFinal && Atomics.load(this.#control, this.#at + endedWord) !== 0
    return this.#isEnded
  }

  /** Whether everything was read and nothing more can come. */
  get isFinished(): boolean {
    // This order makes sure that everything that was published before the end is seen.
    return this.isEnded && this.waiting === 0 && !this.#isBroken
  }

  /** The number of bytes that can be read now. */
  get waiting(): number {
    this.#look()
    return this.#isBroken ? 0 : (this.#head - this.#tail) >>> 0
  }

  /** Reads at most `bytesMax` bytes into `target` or new memory; returns undefined if there are none. */
  pull(bytesMax: number, target?: Uint8Array): Uint8Array | undefined {
    const count = Math.min(this.waiting, bytesMax)
    if (count === 0) return undefined
    const from = this.#tail & (this.capacity - 1)
    const first = Math.min(count, this.capacity - from)
    const chunk =
      target?.subarray(0, count) ?? (count <= pooledBytesMax ? pooledBytes(count) : ownBytes(count))
    chunk.set(this.#data.subarray(from, from + first))
    if (count > first) chunk.set(this.#data.subarray(0, count - first), first)
    this.#tail = (this.#tail + count) | 0
    Atomics.exchange(this.#control, this.#at + tailWord, this.#tail)
    return chunk
  }

  /**
   * Whether the writer waits for room and half of the ring is free, so that waking it is
   * worthwhile.
   */
  get isAwaited(): boolean {
    if (Atomics.load(this.#control, this.#at + blockedWord) === 0) return false
    return this.waiting <= this.capacity / 2
  }

  /** Sets or clears the flag. After setting it, check for data once more before you sleep. */
  setAsleep(isAsleep: boolean): void {
    Atomics.exchange(this.#control, this.#at + asleepWord, isAsleep ? 1 : 0)
  }

  /** The writer has gone: only what it has published so far counts. */
  freeze(): void {
    this.#isEnded = this.isEnded
    this.#look()
    this.#isFinal = true
  }

  #look(): void {
    if (this.#isBroken || this.#isFinal) return
    const head = Atomics.load(this.#control, this.#at + headWord)
    if (head === this.#head) return
    const waiting = (head - this.#tail) >>> 0
    if (waiting > this.capacity || waiting < (this.#head - this.#tail) >>> 0) this.#isBroken = true
    else this.#head = head
  }
}

function checkedCapacity({ length }: Uint8Array): number {
  const isPower = length > 0 && (length & (length - 1)) === 0
  assert(isPower && length <= 2 ** 30, 'the size of a ring must be a power of two and at most 2^30')
  return length
}
