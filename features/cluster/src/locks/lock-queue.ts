// Gives a lock to those that wait for it in turn. The callers of one agent wait in the order of their
// calls, and the first of them stands in the queue of the cluster.
//
// A place in that queue is itself a lock, `myelin/waiting/HASH/AGENT`, whose fence gives the order. So
// it ends by itself when its agent disappears, and needs no rule that an early version lacks. Such a
// version does not queue; the lock still has one owner at a time. A member that lies can hold any
// place, so those that do not take their turn are passed over, and a place that is taken gets another name.

import {
  type Clock,
  hexEncode,
  KeyedMutex,
  type Random,
  RecentMap,
  utf8Encode,
  withDeadline,
} from '@myelin/base'
import type { StoreEvent, StoreResult } from '@myelin/consensus'
import { sha256 } from '@myelin/crypto'
import { refusal } from '../call-errors.ts'
import type { CatchUp } from '../cluster-options.ts'
import type { ClusterStore } from '../cluster-store.ts'
import { lockAsksMax, passedQueuesMax, placeMsMax, placeMsMin, turnMs } from '../limits.ts'
import { type ClusterLock, keepLock, partsOf } from './cluster-lock.ts'
import { Handover, type HandoverParts } from './handover.ts'
import { HandoverRecords } from './handover-records.ts'
import { Lease } from './lease.ts'

export interface LockQueueParts extends Omit<HandoverParts, 'records'> {
  readonly clock: Clock
  readonly random: Random
  readonly closing: AbortSignal
  store(): Promise<ClusterStore>
}

interface LockRequest {
  readonly key: string
  readonly ttlMs: number
  readonly catchUp: CatchUp
  readonly signal: AbortSignal
}

const placesPrefix = 'myelin/waiting/'

/** Whether an event is about the queue, and so no news for a program. */
export function isAboutQueue(event: StoreEvent): boolean {
  return event.kind === 'lock' && event.key.startsWith(placesPrefix)
}

export class LockQueue {
  readonly #parts: LockQueueParts & HandoverParts
  /** The callers of this agent enter the queue of a lock one at a time. */
  readonly #keyMutex = new KeyedMutex<string>()
  /** Wakes the first caller, by the prefix of the places in its queue. */
  readonly #wakers = new Map<string, () => void>()
  /** The places that were passed over, with their fences, by the same prefix. */
  readonly #passed = new RecentMap<string, ReadonlyMap<string, number>>(passedQueuesMax)

  constructor(parts: LockQueueParts) {
    this.#parts = { ...parts, records: new HandoverRecords(parts.store) }
  }

  /** Resolves when this agent holds the lock, and has caught up with its earlier holders. */
  async take(request: LockRequest): Promise<ClusterLock> {
    for (;;) {
      const lock = await this.#wait(request)
      const wasLost = lock.signal.aborted
      try {
        await partsOf(lock)?.handover?.take(AbortSignal.any([request.signal, lock.signal]))
        request.signal.throwIfAborted()
      } catch (error) {
        void lock[Symbol.asyncDispose]()
        throw error
      }
      // A lock that came too late to be held at all is returned as lost, since the next one may be too.
      if (wasLost || !lock.signal.aborted) return lock
      await lock[Symbol.asyncDispose]()
    }
  }

  async #wait(request: LockRequest): Promise<ClusterLock> {
    const { key, signal } = request
    if (key.startsWith(placesPrefix)) throw refusal('lock', `"${placesPrefix}" is reserved`)
    const taken = Promise.withResolvers<ClusterLock>()
    this.#keyMutex.run(key, () => this.#stand(request, taken)).catch(taken.reject)
    try {
      return await withDeadline(taken.promise, { ...this.#parts, signal, what: 'the lock' })
    } catch (error) {
      // The answer may have been on its way.
      taken.promise.then((lock) => lock[Symbol.asyncDispose]()).catch(() => {})
      throw error
    }
  }

  /** After all waits were ended, gives their places a moment to be given up, so that the others can go on. */
  async settle(): Promise<void> {
    if (this.#keyMutex.size === 0) return
    const limit = { clock: this.#parts.clock, timeoutMs: placeMsMin, what: 'leaving' }
    await withDeadline(this.#keyMutex.settled(), limit).catch(() => {})
  }

  changed(event: StoreEvent): void {
    if (event.kind !== 'lock' || this.#wakers.size === 0) return
    const { key } = event
    const queue = isAboutQueue(event) ? key.slice(0, key.lastIndexOf('/') + 1) : queueOf(key)
    this.#wakers.get(queue)?.()
  }

  /** Settles `taken` first, and resolves when the place is given up. */
  async #stand(request: LockRequest, taken: PromiseWithResolvers<ClusterLock>): Promise<void> {
    const { id, clock, random } = this.#parts
    const { key, signal } = request
    signal.throwIfAborted()
    const ttlMs = (await (await this.#parts.store()).prepareLock?.(request.ttlMs)) ?? request.ttlMs
    if (!(Number.isFinite(ttlMs) && ttlMs >= 0)) throw refusal('lock', 'check its ttlMs')
    const queue = queueOf(key)
    const own = { key: `${queue}${id}`, owner: `${id} waits` }
    const placeMs = Math.min(placeMsMax, Math.max(placeMsMin, ttlMs))
    let [place, renewMs] = [Number.POSITIVE_INFINITY, Number.NEGATIVE_INFINITY]
    let heldMs = clock.monotonicMs()
    try {
      for (;;) {
        const store = await this.#parts.store()
        signal.throwIfAborted()
        const woken = Promise.withResolvers<void>()
        this.#wakers.set(queue, woken.resolve)
        const isDue = clock.monotonicMs() >= renewMs
        const isHeld = store.fences(key).has(key)
        if (isHeld) heldMs = clock.monotonicMs()
        const ahead = [...store.fences(queue)].filter(([k, at]) => k !== own.key && at <= place)
        const isFirst = this.#mayPass(queue, ahead, clock.monotonicMs() - heldMs)
        // When it is due, it asks anyway, because this agent may have missed the release.
        const isTurn = isFirst && (isDue || !isHeld)
        const lock = isTurn ? await this.#ask({ ...request, ttlMs }) : undefined
        if (lock !== undefined) return taken.resolve(lock)
        if (isDue) {
          renewMs = clock.monotonicMs() + placeMs / 3
          const kept = await store.do({ op: 'lock', ...own, ttlMs: placeMs })
          place = kept.isDone ? kept.revision : Number.POSITIVE_INFINITY
          if (!kept.isDone && kept.owner !== undefined && kept.owner !== own.owner) {
            if (own.key.endsWith(id)) renewMs = clock.monotonicMs()
            own.key = `${queue}${id}-${hexEncode(random.fill(new Uint8Array(8)))}`
          }
        }
        const timeoutMs = Math.max(0, renewMs - clock.monotonicMs())
        await withDeadline(woken.promise, { clock, signal, timeoutMs, what: 'the turn' }).catch(
          () => {},
        )
      }
    } catch (error) {
      taken.reject(error)
    } finally {
      this.#wakers.delete(queue)
      // The next caller would get this place if it asked earlier.
      const leaving = Number.isFinite(place) ? this.#do({ op: 'unlock', ...own }) : undefined
      await withDeadline(Promise.resolve(leaving), { clock, timeoutMs: placeMs, what: 'leaving' })
    }
  }

  /** Whether all places ahead have let their turn go by. `freeMs` is how long the lock has been free. */
  #mayPass(queue: string, ahead: readonly (readonly [string, number])[], freeMs: number): boolean {
    const passed = this.#passed.peek(queue)
    if (ahead.every(([key, fence]) => passed?.get(key) === fence)) return true
    if (freeMs < turnMs) return false
    this.#passed.delete(queue)
    this.#passed.take(queue, () => new Map(ahead))
    return true
  }

  /** Undefined if the lock has another owner. */
  async #ask({ key, ttlMs, catchUp }: LockRequest): Promise<ClusterLock | undefined> {
    const { id, clock, random, closing } = this.#parts
    const owner = `${id} ${hexEncode(random.fill(new Uint8Array(8)))}`
    const ask = () => this.#do({ op: 'lock', key, owner, ttlMs })
    const release = () => this.#do({ op: 'unlock', key, owner })
    let askedMs: number
    let lease: Lease
    let answer: StoreResult
    let asks = 0
    // Its time counts from the question, so after a late answer little or nothing of it is left.
    do {
      askedMs = clock.monotonicMs()
      lease = new Lease(key, clock)
      asks += 1
      answer = await ask().catch((error) => {
        // It may have been given, and would keep the others waiting.
        release().catch(() => {})
        throw error
      })
    } while (answer.isDone && clock.monotonicMs() - askedMs > ttlMs / 2 && asks < lockAsksMax)
    if (!answer.isDone && answer.owner === undefined)
      throw refusal('lock', 'check its key and its ttlMs')
    if (!answer.isDone) return undefined
    const fence = answer.revision
    const renew = async () => {
      const kept = await ask()
      // It had ended, and this very call has taken it anew.
      if (kept.isDone && kept.revision !== fence) release().catch(() => {})
      return kept.isDone && kept.revision === fence
    }
    const handover = catchUp === 'none' ? undefined : new Handover(this.#parts, key, catchUp)
    return keepLock({ key, fence, ttlMs, lease, handover, closing, renew, release })
  }

  async #do(request: Parameters<ClusterStore['do']>[0]): Promise<StoreResult> {
    return await (await this.#parts.store()).do(request)
  }
}

function queueOf(key: string): string {
  return `${placesPrefix}${hexEncode(sha256(utf8Encode(key)).subarray(0, 16))}/`
}
