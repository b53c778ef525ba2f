// Passes revocation lists from neighbour to neighbour, so that a revocation reaches the members that
// do not reach their authority. A member offers the digests of its lists when it has a new one, to a
// new neighbour, and from time to time. Lists are signed, and a member offers only those that it has
// verified, so one that was away catches up and a forged one goes no further.
//
//   1 · {digest(16)}   have        2 · digest(16)   want        3 · list in DER

import {
  type Clock,
  concatBytes,
  hexDecode,
  hexEncode,
  RecentMap,
  type Timer,
  TokenBucket,
} from '@myelin/base'
import { sha256 } from '@myelin/crypto'
import type { AgentId } from '@myelin/identity'

export interface RevocationSpreadParts {
  readonly clock: Clock
  neighbours(): readonly AgentId[]
  /** Returns the newest verified lists. The same list is the same object. */
  lists(): readonly Uint8Array[]
  take(list: Uint8Array): void
  send(to: AgentId, message: Uint8Array): void
}

interface Wanted {
  /** The neighbours that have offered it and were not asked yet. */
  readonly sources: AgentId[]
  timer?: Timer
}

const kinds = { have: 1, want: 2, list: 3 } as const
const digestBytes = 16
const listsMax = 64
const rememberedMax = 256
/** How long a list may take before another neighbour is asked, and the time between offers, in ms. */
const answerMs = 10_000
const offerMs = 300_000
/** Lists that one peer may ask for or cause to be fetched. Each new one has all sessions judged again. */
const listRate = { burst: 2 * listsMax, perSecond: 0.5 } as const

export class RevocationSpread {
  readonly #parts: RevocationSpreadParts
  readonly #digests = new WeakMap<Uint8Array, string>()
  #held = new Map<string, Uint8Array>()
  readonly #wanted = new Map<string, Wanted>()
  /** Lists that were held or fetched before. A neighbour may still have an older one. */
  readonly #seen = new RecentMap<string, true>(rememberedMax)
  readonly #rates = new RecentMap<AgentId, TokenBucket>(rememberedMax)
  #timer: Timer | undefined

  constructor(parts: RevocationSpreadParts) {
    this.#parts = parts
  }

  start(): void {
    if (!this.changed()) for (const agent of this.#parts.neighbours()) this.offer(agent)
    this.#timer = this.#parts.clock.setTimer(offerMs, () => this.start())
  }

  /** Call this when the lists may have changed. Returns true if there is a new one. */
  changed(): boolean {
    const { lists, neighbours } = this.#parts
    const before = this.#held
    const newest = lists().slice(-listsMax)
    this.#held = new Map(newest.map((list) => [this.#digestOf(list), list]))
    const added = [...this.#held.keys()].filter((digest) => !before.has(digest))
    for (const digest of added) this.#arrived(digest)
    for (const agent of added.length > 0 ? neighbours() : []) this.offer(agent)
    return added.length > 0
  }

  offer(to: AgentId): void {
    const digests = [...this.#held.keys()].join('')
    if (digests !== '') this.#send(to, 'have', hexDecode(digests) as Uint8Array)
  }

  receive(from: AgentId, message: Uint8Array): void {
    const [kind] = message
    const body = message.subarray(1)
    if (kind === kinds.list) {
      const digest = this.#digestOf(body)
      // On a slow link, a list may arrive after this agent has stopped waiting for it.
      if (this.#isKnown(digest) || !(this.#wanted.has(digest) || this.#allows(from))) return
      this.#arrived(digest)
      this.#parts.take(body)
      this.changed()
    } else if (kind === kinds.want && body.length === digestBytes) {
      const list = this.#held.get(hexEncode(body))
      if (list !== undefined && this.#allows(from)) this.#send(from, 'list', list)
    } else if (kind === kinds.have && body.length <= listsMax * digestBytes) {
      for (let at = 0; at + digestBytes <= body.length; at += digestBytes)
        this.#offered(from, hexEncode(body.subarray(at, at + digestBytes)))
    }
  }

  close(): void {
    this.#timer?.cancel()
    for (const { timer } of this.#wanted.values()) timer?.cancel()
  }

  #offered(by: AgentId, digest: string): void {
    if (this.#isKnown(digest)) return
    const { sources } = this.#wanted.get(digest) ?? {}
    if (sources !== undefined) {
      if (!sources.includes(by)) sources.push(by)
    } else if (this.#allows(by)) this.#ask(digest, { sources: [by] })
  }

  #ask(digest: string, wanted: Wanted): void {
    const source = wanted.sources.shift()
    this.#wanted.delete(digest)
    if (source === undefined) return
    this.#wanted.set(digest, wanted)
    wanted.timer = this.#parts.clock.setTimer(answerMs, () => this.#ask(digest, wanted))
    this.#send(source, 'want', hexDecode(digest) as Uint8Array)
  }

  #arrived(digest: string): void {
    this.#wanted.get(digest)?.timer?.cancel()
    this.#wanted.delete(digest)
    this.#seen.take(digest, () => true)
  }

  #isKnown(digest: string): boolean {
    return this.#held.has(digest) || this.#seen.peek(digest) !== undefined
  }

  #allows(peer: AgentId): boolean {
    const nowMs = this.#parts.clock.monotonicMs()
    return this.#rates.take(peer, () => new TokenBucket(listRate, nowMs)).take(1, nowMs)
  }

  #digestOf(list: Uint8Array): string {
    const digest = this.#digests.get(list) ?? hexEncode(sha256(list).subarray(0, digestBytes))
    this.#digests.set(list, digest)
    return digest
  }

  #send(to: AgentId, kind: keyof typeof kinds, body: Uint8Array): void {
    this.#parts.send(to, concatBytes(Uint8Array.of(kinds[kind]), body))
  }
}
