// What an agent does for dark domains and their callers at the end of their onion routes: it keeps
// descriptors, lets domains wait for callers, and joins the routes of the two. It learns no name and no
// address. Pure: time, and what to do with a route, come from outside.

import { type Clock, concatBytes, hexEncode, RecentMap, type Timer, utf8Encode } from '@myelin/base'
import { ed25519SignatureBytes, verifyEd25519 } from '@myelin/crypto'
import type { Command, CommandKind, PlaceCounts, RouteEnd, RoutePlace } from '@myelin/onion'
import { DescriptorStore, type StoreFault } from './descriptor-store.ts'
import { IntroductionGate } from './introduction-gate.ts'
import { descriptorBytesMax, introductionsSeenMax, meetingMs, meetingsMax } from './limits.ts'

/** Why a wish is refused. */
export type PlaceFault =
  | StoreFault
  | 'place_malformed'
  | 'place_full'
  | 'place_taken'
  | 'place_unknown'
  | 'place_flooded'

export interface MeetingPlaceParts {
  /** The public key of the agent. */
  readonly agent: Uint8Array
  readonly clock: Clock
}

interface Point {
  readonly end: RouteEnd
  readonly gate: IntroductionGate
}

interface Caller {
  readonly end: RouteEnd
  readonly timer: Timer
}

const keyBytes = 32
const attendLabel = utf8Encode('myelin 2026 dark attend')
const nothing = new Uint8Array(0)

/** What a domain signs with the key of an introduction point, to wait at this agent. */
export function attendanceText(agent: Uint8Array): Uint8Array {
  return concatBytes(attendLabel, agent)
}

/** Splits a descriptor for several `store` commands. Each says how many follow. */
export function splitDescriptor(bytes: Uint8Array, dataBytes: number): readonly Uint8Array[] {
  const step = dataBytes - 1
  const count = Math.ceil(bytes.length / step)
  return Array.from({ length: count }, (_, i) =>
    concatBytes(Uint8Array.of(count - 1 - i), bytes.subarray(i * step, (i + 1) * step)),
  )
}

/** Joins the parts again. */
export class DescriptorParts {
  #bytes: Uint8Array = nothing

  /** Returns the descriptor with its last part, 'more' before that, or undefined if it is too long. */
  take(part: Uint8Array): Uint8Array | 'more' | undefined {
    this.#bytes = concatBytes(this.#bytes, part.subarray(1))
    if (part.length < 2 || this.#bytes.length > descriptorBytesMax) return undefined
    if (part[0] !== 0) return 'more'
    const whole = this.#bytes
    this.#bytes = nothing
    return whole
  }
}

export class MeetingPlace implements RoutePlace {
  readonly #parts: MeetingPlaceParts
  readonly #descriptors: DescriptorStore
  readonly #storing = new WeakMap<RouteEnd, DescriptorParts>()
  readonly #points = new Map<string, Point>()
  readonly #callers = new Map<string, Caller>()
  readonly #refused = new Map<PlaceFault, number>()
  readonly #worked = new RecentMap<string, true>(introductionsSeenMax)
  #introduced = 0
  #met = 0

  constructor(parts: MeetingPlaceParts) {
    this.#parts = parts
    this.#descriptors = new DescriptorStore(parts.agent)
  }

  get counts(): PlaceCounts {
    return {
      descriptors: this.#descriptors.size,
      points: this.#points.size,
      introduced: this.#introduced,
      met: this.#met,
      refused: Object.fromEntries(this.#refused),
    }
  }

  /** Fulfils a wish of the caller of a route, which gets `done`, `failed` or what it wants. */
  async obey({ kind, data }: Command, end: RouteEnd): Promise<void> {
    const fault = await this.#wishes[kind]?.(data, end)
    if (fault === undefined) return
    this.#refused.set(fault, (this.#refused.get(fault) ?? 0) + 1)
    await end.answer({ kind: 'failed', data: nothing })
  }

  /** Call this when a route has ended. */
  left(end: RouteEnd): void {
    for (const [key, point] of this.#points) if (point.end === end) this.#points.delete(key)
    for (const [cookie, caller] of this.#callers) if (caller.end === end) this.#forget(cookie)
  }

  [Symbol.dispose](): void {
    for (const cookie of this.#callers.keys()) this.#forget(cookie)
    this.#points.clear()
  }

  readonly #wishes: {
    readonly [Kind in CommandKind]?: (
      data: Uint8Array,
      end: RouteEnd,
    ) => Promise<PlaceFault | undefined>
  } = {
    store: async (data, end) => {
      const parts = this.#storing.get(end) ?? new DescriptorParts()
      this.#storing.set(end, parts)
      const whole = parts.take(data)
      if (whole === 'more') return undefined
      const kept = whole && this.#descriptors.put(whole, this.#parts.clock.wallMs())
      if (kept === undefined) return 'descriptor_malformed'
      return kept.ok ? await done(end) : kept.fault
    },
    fetch: async (data, end) => {
      const found = this.#descriptors.get(data, this.#parts.clock.wallMs())
      if (found === undefined) return 'place_unknown'
      for (const part of splitDescriptor(found, end.dataBytes))
        await end.answer({ kind: 'store', data: part })
      return undefined
    },
    attend: async (data, end) => {
      const { agent, clock } = this.#parts
      const key = data.slice(0, keyBytes)
      const signature = data.subarray(keyBytes)
      const isSound = data.length === keyBytes + ed25519SignatureBytes
      if (!isSound || !verifyEd25519(key, attendanceText(agent), signature))
        return 'place_malformed'
      const name = hexEncode(key)
      const before = this.#points.get(name)
      if (before === undefined && this.#points.size >= meetingsMax) return 'place_full'
      // A domain that comes by a new route keeps its place, and its callers their limit.
      const gate = before?.gate ?? new IntroductionGate(clock, this.#worked)
      this.#points.set(name, { end, gate })
      return await done(end)
    },
    introduce: async (data, end) => {
      const point = this.#points.get(hexEncode(data.subarray(0, keyBytes)))
      if (point === undefined) return 'place_unknown'
      if (!point.gate.admits(data.subarray(keyBytes))) return 'place_flooded'
      this.#introduced += 1
      try {
        await point.end.answer({ kind: 'introduce', data: data.slice(keyBytes) })
      } catch {
        return 'place_unknown'
      }
      return await done(end)
    },
    meet: async (data, end) => {
      const cookie = hexEncode(data)
      if (data.length !== keyBytes) return 'place_malformed'
      if (this.#callers.has(cookie)) return 'place_taken'
      if (this.#callers.size >= meetingsMax) return 'place_full'
      const timer = this.#parts.clock.setTimer(meetingMs, () => {
        this.#forget(cookie)
        end.cut()
      })
      this.#callers.set(cookie, { end, timer })
      return await done(end)
    },
    join: async (data, end) => {
      const cookie = hexEncode(data.subarray(0, keyBytes))
      const caller = this.#callers.get(cookie)
      if (caller === undefined) return 'place_unknown'
      this.#forget(cookie)
      this.#met += 1
      caller.end.join(end)
      end.join(caller.end)
      await caller.end.answer({ kind: 'join', data: data.slice(keyBytes) })
      return await done(end)
    },
  }

  #forget(cookie: string): void {
    this.#callers.get(cookie)?.timer.cancel()
    this.#callers.delete(cookie)
  }
}

async function done(end: RouteEnd): Promise<undefined> {
  await end.answer({ kind: 'done', data: nothing })
}
