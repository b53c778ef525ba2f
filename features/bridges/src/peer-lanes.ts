// Messages of a broker on their way to peers: one lane for each peer, in order. A message is safe when the
// peer has handled it, or when it is stored as mail, which happens if the peer is away, has no handler
// or holds up the broker. Later messages of its type follow it as mail until the peer has caught up.

import { setMaxListeners } from 'node:events'
import { type Clock, MyelinError, sleep } from '@myelin/base'
import type { BridgeState } from './bridge-state.ts'
import type { Crossing } from './crossing.ts'
import { explain } from './explain.ts'
import * as limits from './limits.ts'
import type { Place } from './waiting-line.ts'

/** The same message would fail in the same way again. */
const finalCodes = new Set([
  'FABRIC_FORBIDDEN',
  'FABRIC_INCAPABLE',
  'FABRIC_HANDLER_FAILED',
  'FABRIC_HANDLER_REFUSED',
  'FABRIC_ANSWER_STREAMED',
  'FABRIC_PAYLOAD',
  'FABRIC_TYPE_UNKNOWN',
  'FABRIC_OPTION',
  'GATEWAY_BRIDGE',
  'SESSION_MESSAGE_TOO_LARGE',
  'WIRE_PAYLOAD_INVALID',
  'WIRE_TYPE_INVALID',
])

export type LanePeers = Pick<
  Crossing,
  'send' | 'store' | 'isConnected' | 'hasMailFor' | 'hasUnreadMail' | 'awaitsNames' | 'keepsMail'
>

interface Item {
  readonly type: string
  readonly payload: Uint8Array
  readonly place: Place | undefined
  readonly resolve: () => void
  readonly reject: (error: unknown) => void
  error?: unknown
}

interface Lane {
  readonly to: string
  readonly items: Set<Item>
  /** When the peer last finished a message. */
  movedMs: number
  /** Then nothing is gained by breaking off a delivery. */
  hasFailedToStore?: boolean
}

export class PeerLanes implements Disposable {
  readonly #peers: LanePeers
  readonly #clock: Clock
  readonly #state: BridgeState
  readonly #lanes = new Map<string, Lane>()
  /** Peers that have held up the broker, and when. */
  readonly #slow = new Map<string, number>()
  readonly #startedMs: number
  readonly #closing = new AbortController()

  constructor(peers: LanePeers, clock: Clock, state: BridgeState) {
    this.#peers = peers
    this.#clock = clock
    this.#state = state
    this.#startedMs = clock.monotonicMs()
  }

  /** Resolves when the message is safe. Rejects if it is given up, or the bridge closes. */
  send(to: string, type: string, payload: Uint8Array, place?: Place): Promise<void> {
    const known = this.#lanes.get(to)
    const lane = known ?? { to, items: new Set<Item>(), movedMs: this.#clock.monotonicMs() }
    const { promise, resolve, reject } = Promise.withResolvers<void>()
    lane.items.add({ type, payload, place, resolve, reject })
    if (known === undefined) void this.#run(lane)
    return promise
  }

  [Symbol.dispose](): void {
    this.#closing.abort()
  }

  async #run(lane: Lane): Promise<void> {
    const { to, items } = lane
    this.#lanes.set(to, lane)
    try {
      while (items.size > 0) {
        this.#closing.signal.throwIfAborted()
        const batch = batchOf(items)
        // A message must not overtake earlier ones that have become mail.
        const isBehindMail = this.#peers.hasMailFor(to)
        if (!isBehindMail && !this.#isSlow(to)) {
          await this.#askForReceipts(lane, batch)
          const free = batch.filter((item) => items.has(item) && !this.#followsMail(to, item))
          await this.#deliver(lane, free)
        }
        const rest = batch.filter((item) => items.has(item))
        if (rest.length > 0) await this.#setAside(lane, rest, isBehindMail)
        if (batch.some((item) => items.has(item)))
          await sleep(this.#clock, limits.peerRetryMs, this.#closing.signal)
      }
    } catch (error) {
      for (const item of items) item.reject(error)
    }
    this.#lanes.delete(to)
    this.#state.clear(`peer ${to}`)
  }

  /** The first message behind unread mail of its type goes as mail, and its receipt frees the others. */
  async #askForReceipts(lane: Lane, batch: readonly Item[]): Promise<void> {
    const { to } = lane
    const behind = batch.filter((item) => this.#followsMail(to, item))
    if (behind.length === 0 || !this.#peers.isConnected(to)) return
    const firsts = new Map(behind.toReversed().map((item) => [item.type, item]))
    const storing = [...firsts.values()].map(async (item) => {
      // One that fails is tried again with the others.
      const isStored = await this.#peers.store(to, item.type, item.payload, true).catch(() => false)
      if (isStored) this.#end(lane, item)
    })
    await Promise.all(storing)
  }

  #followsMail(to: string, { type }: Item): boolean {
    return this.#peers.hasUnreadMail(to, type)
  }

  async #deliver(lane: Lane, batch: readonly Item[]): Promise<void> {
    const { to } = lane
    const stop = new AbortController()
    setMaxListeners(2 * limits.batchMax, stop.signal)
    const options = { signal: stop.signal, ttlMs: limits.holdMsMax }
    const canStore = this.#peers.keepsMail && !lane.hasFailedToStore
    const beganMs = this.#clock.monotonicMs()
    const watch = () => {
      const stillMs = this.#clock.monotonicMs() - Math.max(beganMs, lane.movedMs)
      const isLate = stillMs >= limits.awayMs
      const place = placeOf(lane)
      const isInTheWay = canStore && (place?.holdsOthers() || (isLate && place?.isCrowded()))
      if (this.#closing.signal.aborted) stop.abort()
      else if ((isLate || isInTheWay) && !this.#peers.isConnected(to))
        stop.abort(new Error('it is not connected'))
      else if (isInTheWay) stop.abort(this.#noteSlow(to))
      else if (stillMs >= limits.stuckMs) stop.abort(new Error('its handler does not finish'))
      else timer = this.#clock.setTimer(limits.peerRetryMs, watch)
    }
    let timer = this.#clock.setTimer(limits.peerRetryMs, watch)
    const sending = batch.map(async (item) => {
      try {
        await this.#peers.send(to, item.type, item.payload, options)
        this.#end(lane, item)
      } catch (error) {
        item.error = error
        if (!finalCodes.has(codeOf(error))) return
        this.#end(lane, item, error)
      }
      lane.movedMs = this.#clock.monotonicMs()
      this.#state.clear(`peer ${to}`)
    })
    await Promise.all(sending)
    timer.cancel()
    this.#closing.signal.throwIfAborted()
  }

  /** Stores as mail what has waited long enough, and gives up what has waited too long for that. */
  async #setAside(lane: Lane, rest: readonly Item[], isBehindMail: boolean): Promise<void> {
    const { to } = lane
    const stillMs = this.#clock.monotonicMs() - lane.movedMs
    const isUrgent =
      ['FABRIC_NO_HANDLER', 'FABRIC_PEER_UNKNOWN'].includes(codeOf(rest[0]?.error)) ||
      (isBehindMail && !this.#peers.isConnected(to)) ||
      (!isBehindMail && rest.some((item) => this.#followsMail(to, item))) ||
      this.#isSlow(to) ||
      placeOf(lane)?.holdsOthers()
    if (stillMs < limits.awayMs && !isUrgent) return
    const storing = rest.map(async (item) => {
      try {
        if (await this.#peers.store(to, item.type, item.payload)) return this.#end(lane, item)
      } catch (error) {
        item.error = error
      }
      if (this.#isHopeless(item, stillMs)) this.#end(lane, item, item.error)
    })
    await Promise.all(storing)
    const held = rest.find((item) => lane.items.has(item))
    lane.hasFailedToStore = held !== undefined && codeOf(held.error) !== 'FABRIC_PEER_UNKNOWN'
    if (held === undefined) return
    // What cannot be stored has to be delivered.
    this.#slow.delete(to)
    this.#state.set(`peer ${to}`, 'bridge-peer-waits', {
      check: 'peer',
      state: 'warning',
      says: `messages for ${to} are held back: ${explain(held.error)}`,
      mend: 'start the peer, or correct its name where they are published',
    })
  }

  #isHopeless({ error, place }: Item, stillMs: number): boolean {
    const code = codeOf(error)
    if (finalCodes.has(code) || code === 'FABRIC_NO_HANDLER') return true
    if (code !== 'FABRIC_PEER_UNKNOWN') return stillMs >= limits.holdMsMax
    const mayCome = this.#peers.awaitsNames() && !place?.holdsOthers()
    const graceMs = mayCome ? limits.unnamedMs : limits.unknownMs
    return this.#clock.monotonicMs() - this.#startedMs >= graceMs
  }

  /** A message that is stored after it was sent may be handled twice, so the next ones are not sent first. */
  #noteSlow(to: string): Error {
    for (const name of this.#slow.keys()) if (!this.#isSlow(name)) this.#slow.delete(name)
    this.#slow.set(to, this.#clock.monotonicMs())
    const says = `${to} has held up the broker, so its messages go as mail, and it may get some twice`
    this.#state.lose('slow-peers', 'bridge-peer-slow', says, 'check the handler of that peer')
    return new Error('it is too slow')
  }

  #isSlow(to: string): boolean {
    const sinceMs = this.#slow.get(to)
    return sinceMs !== undefined && this.#clock.monotonicMs() - sinceMs < limits.slowMs
  }

  #end(lane: Lane, item: Item, error?: unknown): void {
    lane.items.delete(item)
    if (error === undefined) item.resolve()
    else item.reject(error)
  }
}

/** The place of the oldest message that the broker waits for. */
function placeOf({ items }: Lane): Place | undefined {
  return items.values().find(({ place }) => place !== undefined)?.place
}

function batchOf(items: Iterable<Item>): Item[] {
  const batch: Item[] = []
  let bytes = 0
  for (const item of items) {
    bytes += item.payload.length
    if (batch.length === limits.batchMax || (batch.length > 0 && bytes > limits.batchBytesMax))
      break
    batch.push(item)
  }
  return batch
}

export function codeOf(error: unknown): string {
  return error instanceof MyelinError ? error.code : ''
}
