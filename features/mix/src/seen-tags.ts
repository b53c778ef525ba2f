// The tags of the packets that an agent has seen, by the minute in which the packets were made. No tag is forgotten
// while its packet would pass: if there are too many, all further packets of a whole minute are refused instead.

import { mixPacketAgeMsMax, mixTagsMax } from './limits.ts'

const slotsFirst = 256

export class SeenTags {
  readonly #tagsMax: number
  /** By the beginning of the minute. Null for a minute that is refused. */
  readonly #minutes = new Map<number, TagTable | null>()
  #size = 0

  constructor(tagsMax: number = mixTagsMax) {
    this.#tagsMax = tagsMax
  }

  get size(): number {
    return this.#size
  }

  /** Returns false if the packet may have been here before. The caller refuses those that are too old or too new. */
  add(tag: Uint8Array, madeMs: number, nowMs: number): boolean {
    if (!this.#minutes.has(madeMs)) {
      // Twice the age, as the clock may be set back.
      for (const minute of this.#minutes.keys())
        if (minute < nowMs - 2 * mixPacketAgeMsMax) this.#forget(minute)
      this.#minutes.set(madeMs, new TagTable())
    }
    if (this.#size >= this.#tagsMax) this.#closeFarthest(nowMs)
    const isNew = this.#minutes.get(madeMs)?.add(wordOf(tag, 0), wordOf(tag, 4)) === true
    if (isNew) this.#size += 1
    return isNew
  }

  #closeFarthest(nowMs: number): void {
    const away = (minute: number) => Math.abs(minute + 30_000 - nowMs)
    const used = [...this.#minutes].filter(([, table]) => (table?.size ?? 0) > 0)
    const farthest = used.map(([minute]) => minute).reduce((a, b) => (away(a) > away(b) ? a : b))
    this.#forget(farthest)
    this.#minutes.set(farthest, null)
  }

  #forget(minute: number): void {
    this.#size -= this.#minutes.get(minute)?.size ?? 0
    this.#minutes.delete(minute)
  }
}

/** Eight bytes of each tag, in a table that is at most three quarters full. Tags are random, so they need no hash. */
class TagTable {
  size = 0
  #words = new Int32Array(2 * slotsFirst)

  add(first: number, second: number): boolean {
    if (8 * this.size >= 3 * this.#words.length) this.#grow()
    // Zeros are an empty slot.
    const isNew = this.#put(first, first === 0 && second === 0 ? 1 : second)
    if (isNew) this.size += 1
    return isNew
  }

  #put(first: number, second: number): boolean {
    const words = this.#words
    const mask = words.length - 1
    for (let at = ((first ^ second) << 1) & mask; ; at = (at + 2) & mask) {
      if (words[at] === first && words[at + 1] === second) return false
      if (words[at] !== 0 || words[at + 1] !== 0) continue
      words[at] = first
      words[at + 1] = second
      return true
    }
  }

  #grow(): void {
    const before = this.#words
    this.#words = new Int32Array(2 * before.length)
    for (let at = 0; at < before.length; at += 2) {
      const [first, second] = [before[at] as number, before[at + 1] as number]
      if (first !== 0 || second !== 0) this.#put(first, second)
    }
  }
}

function wordOf(tag: Uint8Array, at: number): number {
  let word = 0
  for (let i = 0; i < 4; i += 1) word |= (tag[at + i] ?? 0) << (8 * i)
  return word
}
