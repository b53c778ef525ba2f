// Messages of a broker on their way to peers: one lane for each peer, in order. A message is safe when the
// peer has handled it, or when it is stored as mail, which happens if the peer is away or has no handler.

import { setMaxListeners } from 'node:events'
import { type Clock, describeError, MyelinError, sleep } from '@myelin/base'
import type { BridgeState } from './bridge-state.ts'
import type { Crossing } from './crossing.ts'
import * as limits from './limits.ts'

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

export type LanePeers = Pick<Crossing, 'send' | 'store' | 'isConnected' | 'hasMailFor'>

interface Item {
  readonly type: string
  readonly payload: Uint8Array
  readonly resolve: () => void
  readonly reject: (error: unknown) => void
  error?: unknown
}

interface Lane {
  readonly to: string
  readonly items: Set<Item>
  /** When the peer last finished a message. */
  movedMs: number
}

export class PeerLanes implements Disposable {
  readonly #peers: LanePeers
  readonly #clock: Clock
  readonly #state: BridgeState
  readonly #lanes = new Map<string, Lane>()
  /** Names that were waited for in vain. Their messages do not wait again. */
  readonly #unknown = new Set<string>()
  readonly #closing = new AbortController()

  constructor(peers: LanePeers, clock: Clock, state: BridgeState) {
    this.#peers = peers
    this.#clock = clock
    this.#state = state
  }

  /** Resolves when the message is safe. Rejects if it is given up, or the bridge closes. */
  send(to: string, type: string, payload: Uint8Array): Promise<void> {
    const known = this.#lanes.get(to)
    const lane = known ?? { to, items: new Set<Item>(), movedMs: this.#clock.monotonicMs() }
    const { promise, resolve, reject } = Promise.withResolvers<void>()
    lane.items.add({ type, payload, resolve, reject })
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
        if (!isBehindMail) await this.#deliver(lane, batch)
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

  async #deliver(lane: Lane, batch: readonly Item[]): Promise<void> {
    const { to } = lane
    const stop = new AbortController()
    setMaxListeners(2 * limits.batchMax, stop.signal)
    const options = { signal: stop.signal, ttlMs: limits.holdMsMax }
    const beganMs = this.#clock.monotonicMs()
    const watch = () => {
      const stillMs = this.#clock.monotonicMs() - Math.max(beganMs, lane.movedMs)
      if (this.#closing.signal.aborted) stop.abort()
      else if (!this.#peers.isConnected(to)) stop.abort(new Error('it is not connected'))
      else if (stillMs >= limits.stuckMs) stop.abort(new Error('its handler does not finish'))
      else timer = this.#clock.setTimer(limits.awayMs, watch)
    }
    let timer = this.#clock.setTimer(limits.awayMs, watch)
    const sending = batch.map(async (item) => {
      try {
        await this.#peers.send(to, item.type, item.payload, options)
        this.#unknown.delete(to)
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
    const lacksHandler = codeOf(rest[0]?.error) === 'FABRIC_NO_HANDLER'
    const isAway = this.#unknown.has(to) || (isBehindMail && !this.#peers.isConnected(to))
    if (stillMs < limits.awayMs && !isAway && !lacksHandler) return
    const storing = rest.map(async (item) => {
      try {
        if (await this.#peers.store(to, item.type, item.payload)) return this.#end(lane, item)
      } catch (error) {
        item.error = error
      }
      if (this.#isHopeless(to, item.error, stillMs)) this.#end(lane, item, item.error)
    })
    await Promise.all(storing)
    const held = rest.find((item) => lane.items.has(item))
    if (held === undefined) return
    this.#state.set(`peer ${to}`, 'bridge-peer-waits', {
      check: 'peer',
      state: 'warning',
      says: `messages for ${to} are held back: ${describeError(held.error)}`,
      mend: 'start the peer, or correct its name where they are published',
    })
  }

  #isHopeless(to: string, error: unknown, stillMs: number): boolean {
    const code = codeOf(error)
    if (finalCodes.has(code) || code === 'FABRIC_NO_HANDLER') return true
    if (code !== 'FABRIC_PEER_UNKNOWN') return stillMs >= limits.holdMsMax
    if (stillMs >= limits.unknownMs) this.#unknown.add(to)
    const [oldest = to] = this.#unknown
    if (this.#unknown.size > limits.unknownNamesMax) this.#unknown.delete(oldest)
    return this.#unknown.has(to)
  }

  #end(lane: Lane, item: Item, error?: unknown): void {
    lane.items.delete(item)
    if (error === undefined) item.resolve()
    else item.reject(error)
  }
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
