// Spreads frames through the mesh. A node repeats each new frame of others once, after a random
// pause, until its hops are used up. It stays silent where it has heard the frame often enough in
// that time (the counter scheme of Ni and others, 1999). Unlike a fixed chance of repeating, this
// thins out a crowd and never breaks a chain.

import { type Clock, latin1Decode, type Random, RecentMap, TokenBucket } from '@myelin/base'
import { decodeFrame, type Frame, type RadioAddress } from './frame.ts'
import * as limits from './limits.ts'
import type { Radio } from './radio.ts'
import { Transmitter } from './transmitter.ts'

export interface FloodParts {
  readonly address: RadioAddress
  readonly radios: readonly Radio[]
  readonly clock: Clock
  readonly random: Random
  /** Called once for each new frame of another node. */
  readonly heard: (frame: Frame) => void
}

interface SeenFrame {
  readonly untilMs: number
  /** How often it was heard on each radio. */
  readonly copies: number[]
}

export class Flood {
  readonly counts = { sent: 0, heard: 0, repeated: 0, dropped: 0 }
  readonly #parts: FloodParts
  readonly #transmitters: readonly Transmitter[]
  readonly #seen = new RecentMap<string, SeenFrame>(limits.framesRememberedMax)
  readonly #rate: TokenBucket
  #listening: readonly Disposable[] | undefined
  #repeatsWaiting = 0
  #isClosed = false

  constructor(parts: FloodParts) {
    this.#parts = parts
    this.#rate = new TokenBucket(limits.framesHeardRate, parts.clock.monotonicMs())
    const sent = () => {
      this.counts.sent += 1
    }
    this.#transmitters = parts.radios.map((radio) => new Transmitter(radio, sent))
  }

  get isListening(): boolean {
    return this.#listening !== undefined
  }

  /** Turns the receivers on. */
  listen(): void {
    if (this.#isClosed) return
    this.#listening ??= this.#parts.radios.map((radio, at) =>
      radio.listen((bytes) => this.#hear(bytes, at)),
    )
  }

  /** Turns the receivers off. */
  sleep(): void {
    for (const listening of this.#listening ?? []) listening[Symbol.dispose]()
    this.#listening = undefined
  }

  /** Sends frames of this node on all radios, as long as they are wanted. */
  async send(frames: readonly Frame[], isWanted = () => true): Promise<void> {
    const isDue = () => !this.#isClosed && isWanted()
    await Promise.all(
      this.#transmitters.flatMap((radio) => frames.map((frame) => radio.send(frame, isDue))),
    )
  }

  /** Whether a radio has so much to send that only necessary frames should be added. */
  get isCongested(): boolean {
    return this.#transmitters.every(({ waiting }) => waiting >= limits.framesWaitingMax)
  }

  close(): void {
    this.#isClosed = true
    this.sleep()
  }

  #hear(bytes: Uint8Array, radio: number): void {
    const { address, clock, heard } = this.#parts
    const nowMs = clock.monotonicMs()
    const decoded = this.#rate.take(1, nowMs) ? decodeFrame(bytes) : undefined
    if (!decoded?.ok) {
      this.counts.dropped += 1
      return
    }
    const frame = decoded.value
    if (frame.source === address) return
    // The name includes the shard, so that a forged frame does not hide the true one.
    const name = latin1Decode(bytes.subarray(2))
    if ((this.#seen.peek(name)?.untilMs ?? nowMs) < nowMs) this.#seen.delete(name)
    const isNew = this.#seen.peek(name) === undefined
    const seen = this.#seen.take(name, () => ({ untilMs: nowMs + limits.duplicateMs, copies: [] }))
    seen.copies[radio] = (seen.copies[radio] ?? 0) + 1
    if (!isNew) return
    this.counts.heard += 1
    if (frame.hopsLeft > 0 && frame.destination !== address) this.#repeat(frame, seen)
    heard(frame)
  }

  #repeat(frame: Frame, { copies }: SeenFrame): void {
    if (this.#repeatsWaiting >= limits.framesWaitingMax) {
      this.counts.dropped += 1
      return
    }
    const { clock, random } = this.#parts
    const { min, max } = limits.rebroadcastMs
    const next = { ...frame, hopsLeft: frame.hopsLeft - 1, hopsMade: frame.hopsMade + 1 }
    this.#repeatsWaiting += 1
    clock.setTimer(min + (max - min) * fractionOf(random), () => {
      this.#repeatsWaiting -= 1
      for (const [at, radio] of this.#transmitters.entries()) {
        const isWanted = () => {
          const isNeeded = !this.#isClosed && (copies[at] ?? 0) < limits.copiesEnough
          if (isNeeded) this.counts.repeated += 1
          return isNeeded
        }
        if (radio.waiting < limits.framesWaitingMax) void radio.send(next, isWanted)
        else this.counts.dropped += 1
      }
    })
  }
}

/** A random number from 0 to 1, exact enough for pauses. */
export function fractionOf(random: Random): number {
  return (random.fill(new Uint8Array(1))[0] as number) / 255
}
