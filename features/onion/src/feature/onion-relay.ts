// An agent on the onion routes of others. The last agent of a route opens a tunnel to the destination, whose
// session with the caller runs in it, or it is where dark domains and their callers meet.

import { describeError, type Logger, withDeadline } from '@myelin/base'
import { TunnelReader } from '@myelin/fabric'
import { type AgentId, type MailKeys, publicKeyOf } from '@myelin/identity'
import type { SessionStream } from '@myelin/session'
import { answerHop, hopRequestBytes } from '../hop-keys.ts'
import { HopLayers, padCell } from '../layer.ts'
import { cellBytes } from '../limits.ts'
import type { PlaceCounts, RoutePlace } from '../route-end.ts'
import { cut, OnionHop, type OnionHopParts } from './onion-hop.ts'
import { RouteShares } from './route-shares.ts'

const routesMax = 1024
/** Further routes, for peers that have few. Otherwise four peers could take all of them. */
const reserve = { routes: 256, peerRoutesMax: 4 }
/** The routes that may come from one peer. */
const peerShare = { routesMax: 256, rate: { perSecond: 20, burst: 100 } }
/**
 * Of these, the routes that may go on to one other agent. That one counts them all as routes of this agent, so a
 * peer with more would use up the share of everybody who comes this way.
 */
const onwardShare = { routesMax: 128, rate: { perSecond: 10, burst: 50 } }
/** A peer that has opened a stream for a route says at once where it leads. */
const requestMs = 10_000

export interface OnionRelayParts extends Omit<OnionHopParts, 'mayExtend'> {
  readonly mailKeys: MailKeys
  readonly logger: Logger
}

export class OnionRelay implements Disposable {
  readonly #parts: OnionRelayParts
  #opening: Promise<RoutePlace> | undefined
  #place: RoutePlace | undefined
  readonly #incoming: RouteShares
  readonly #onward: RouteShares
  /** Routes that lead through this agent. */
  routes = 0

  constructor(parts: OnionRelayParts) {
    this.#parts = parts
    this.#incoming = new RouteShares(parts.clock, peerShare)
    this.#onward = new RouteShares(parts.clock, onwardShare)
  }

  /** What this agent does for dark domains of others. Undefined if none has asked. */
  get place(): PlaceCounts | undefined {
    return this.#place?.counts
  }

  [Symbol.dispose](): void {
    this.#place?.[Symbol.dispose]()
  }

  /** Takes a stream in which a peer asks for a route. Resolves when that has ended. */
  async admit(stream: SessionStream, from: AgentId): Promise<void> {
    using shares = new DisposableStack()
    if (!this.#hasRoomFor(from) || !shares.use(this.#incoming.take(from))) return cut(stream)
    const mayExtend = (to: AgentId) => shares.use(this.#onward.take(`${from} ${to}`)) !== undefined
    this.routes += 1
    try {
      await this.#serve(stream, mayExtend)
    } finally {
      this.routes -= 1
    }
  }

  #hasRoomFor(peer: AgentId): boolean {
    const hasFew = this.#incoming.routesOf(peer) < reserve.peerRoutesMax
    return this.routes < routesMax + (hasFew ? reserve.routes : 0)
  }

  async #serve(stream: SessionStream, mayExtend: OnionHopParts['mayExtend']): Promise<void> {
    const { agent, mailKeys, clock, random, logger } = this.#parts
    const reader = new TunnelReader(stream)
    try {
      const deadline = { clock, timeoutMs: requestMs, what: 'the request for a route' }
      const first = await withDeadline(reader.take(cellBytes), deadline)
      const request = first.subarray(0, hopRequestBytes)
      const find = (id: Uint8Array) => mailKeys.find(id)
      const answered = answerHop(request, publicKeyOf(agent.id), find, random)
      if (!answered.ok) throw new Error(answered.fault)
      const { answer, keys, terms } = answered.value
      stream.write(padCell(answer, random))
      const parts = { ...this.#parts, mayExtend, place: () => this.#openPlace() }
      await new OnionHop(parts, { stream, reader, terms }, new HopLayers(keys, terms.place)).run()
      await stream.closed()
    } catch (error) {
      logger.log('debug', 'onion-route-ended', { reason: describeError(error) })
      cut(stream)
    }
  }

  #openPlace(): Promise<RoutePlace> {
    this.#opening ??= this.#parts.place().then((place) => {
      this.#place = place
      return place
    })
    return this.#opening
  }
}
