// Tells the mesh that this node is there: often at first, and then every half minute.
//
//   flags(u8): 1 asks the others to announce themselves, 2 offers friendship ‖ [friend(5)]

import {
  type Clock,
  concatBytes,
  emptyBytes,
  hexEncode,
  type Random,
  type Timer,
} from '@myelin/base'
import { fractionOf } from './flood.ts'
import { encodeAddress, type RadioAddress } from './frame.ts'
import { addressBytes, announceMs } from './limits.ts'

export interface Announcement {
  /** The node is new, and wants to know who else is there. */
  readonly isAsking: boolean
  readonly offersFriendship: boolean
  /** The node that keeps messages for it while it sleeps. */
  readonly friend: RadioAddress | undefined
}

export interface AnnouncerParts {
  readonly clock: Clock
  readonly random: Random
  readonly announce: (isAsking: boolean) => void
}

export function encodeAnnouncement({ isAsking, offersFriendship, friend }: Announcement) {
  const flags = Uint8Array.of((isAsking ? 1 : 0) | (offersFriendship ? 2 : 0))
  return concatBytes(flags, friend === undefined ? emptyBytes : encodeAddress(friend))
}

/** Further flags and bytes are left for later versions. */
export function decodeAnnouncement(payload: Uint8Array): Announcement {
  const [flags = 0] = payload
  const friend = payload.subarray(1, 1 + addressBytes)
  return {
    isAsking: (flags & 1) !== 0,
    offersFriendship: (flags & 2) !== 0,
    friend: friend.length === addressBytes ? hexEncode(friend) : undefined,
  }
}

export class Announcer {
  readonly #parts: AnnouncerParts
  #next: Timer | undefined
  #answer: Timer | undefined

  constructor(parts: AnnouncerParts) {
    this.#parts = parts
  }

  /** Announces now, and then after pauses that begin short. */
  start(pauseMs: number = announceMs.first): void {
    const { clock, random, announce } = this.#parts
    this.#next?.cancel()
    announce(pauseMs <= 2 * announceMs.first)
    // Nodes that start together would otherwise speak together for ever.
    this.#next = clock.setTimer(pauseMs * (0.75 + fractionOf(random) / 4), () =>
      this.start(Math.min(announceMs.last, 2 * pauseMs)),
    )
  }

  /** Announces once more within a second, however many ask for it. */
  answer(): void {
    const { clock, random, announce } = this.#parts
    this.#answer ??= clock.setTimer(announceMs.first * (0.25 + fractionOf(random) * 0.75), () => {
      this.#answer = undefined
      announce(false)
    })
  }

  close(): void {
    this.#next?.cancel()
    this.#answer?.cancel()
  }
}
