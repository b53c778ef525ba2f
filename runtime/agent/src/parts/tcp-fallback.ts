// Moves a session from QUIC to TCP when QUIC cannot keep up with its messages (docs/guides/networks/transports.md#quic). Both
// implementations of QUIC take every lost packet for congestion, which leaves about 0.6 MB/s at a
// round trip of 20 ms and 1 % loss. TCP does better only with BBR, so nothing moves unless the
// system uses that. Myelin selects no congestion control itself: the new connection shares a link
// like every other one of this machine.
//
// Neither implementation reports its losses. So a ping is sent behind the messages, and its delay
// shows how many bytes wait in the path. A slow handler holds back credit, and delays no ping.

import { readFileSync } from 'node:fs'
import { type Clock, describeError, kib, type Logger, type Timer } from '@myelin/base'
import { type Fabric, isNearAddress, type PeerInfo } from '@myelin/fabric'
import type { AgentId } from '@myelin/identity'

/** How often sessions are looked at while one of them sends much, and otherwise. */
const [busyLookMs, quietLookMs] = [500, 5_000] as const
/** A session is behind if it is slower than this, in bytes per ms, and this much waits this long. */
const behind = { rateMax: 2_000, bytesMin: 64 * kib, delayMsMin: 100 } as const
/** Pings in a row that have to find the session behind. */
const strikesMin = 2
/**
 * A handover fails after 30 s, and what has not arrived by then is lost. So a session stays if its
 * queue has needed more than this time to drain, or if the peer sends more than this rate itself,
 * because the peer's queue cannot be seen.
 */
const [drainMsMax, receivedRateMax] = [10_000, 64] as const
/** The pause after an attempt. */
const retryMs = 600_000

const tcpForm = /^\/(?:ip[46]|dns[46]?)\/[^/]+\/tcp\/\d+(?:\/tls)?$/

export interface TcpFallbackParts {
  readonly agent: Pick<Fabric, 'peers' | 'known' | 'ping' | 'move' | 'watchPeers'>
  readonly clock: Clock
  readonly logger: Logger
  /** Whether TCP keeps its rate on a link that loses packets. */
  isTcpFaster(): boolean
}

interface Watch {
  /** The counters of the session at the latest look. */
  stats: PeerInfo['stats']
  lookedMs: number
  /** The longest queue since the session was last quiet. */
  queuedBytesMax: number
  strikes: number
  /** No ping is sent before this time. */
  pausedUntilMs: number
}

/** Whether the congestion control of this system's TCP is BBR. */
export function usesBbr(): boolean {
  try {
    return readFileSync('/proc/sys/net/ipv4/tcp_congestion_control', 'utf8').startsWith('bbr')
  } catch {
    // Only Linux has the file.
    return false
  }
}

export class TcpFallback implements Disposable {
  readonly #parts: TcpFallbackParts
  readonly #watching: Disposable
  readonly #watches = new Map<AgentId, Watch>()
  #timer: Timer | undefined

  constructor(parts: TcpFallbackParts) {
    this.#parts = parts
    this.#watching = parts.agent.watchPeers((event) => {
      if (event.kind !== 'connected' || !isFarQuic(event.peer) || !parts.isTcpFaster()) return
      const { agent, stats } = event.peer
      const lookedMs = parts.clock.monotonicMs()
      this.#watches.set(agent, { stats, lookedMs, queuedBytesMax: 0, strikes: 0, pausedUntilMs: 0 })
      this.#timer ??= parts.clock.setTimer(busyLookMs, () => this.#look())
    })
  }

  [Symbol.dispose](): void {
    this.#watching[Symbol.dispose]()
    this.#watches.clear()
    this.#timer?.cancel()
  }

  #look(): void {
    const { agent, clock } = this.#parts
    const nowMs = clock.monotonicMs()
    const peers = new Map(agent.peers().map((peer) => [peer.agent, peer]))
    let waitMs: number = quietLookMs
    for (const [id, watch] of this.#watches) {
      const peer = peers.get(id)
      if (peer === undefined || !isFarQuic(peer)) this.#watches.delete(id)
      else if (this.#lookAt(peer, watch, nowMs)) waitMs = busyLookMs
    }
    this.#timer = this.#watches.size > 0 ? clock.setTimer(waitMs, () => this.#look()) : undefined
  }

  /** Returns whether the session sends much. */
  #lookAt({ agent, stats }: PeerInfo, watch: Watch, nowMs: number): boolean {
    const spanMs = Math.max(1, nowMs - watch.lookedMs)
    const sentBytes = stats.bytesSent - watch.stats.bytesSent
    const isBusy = sentBytes >= behind.bytesMin || stats.queuedBytes > 0
    const isOneWay = stats.bytesReceived - watch.stats.bytesReceived <= receivedRateMax * spanMs
    watch.stats = stats
    watch.lookedMs = nowMs
    watch.queuedBytesMax = isBusy ? Math.max(watch.queuedBytesMax, stats.queuedBytes) : 0
    if (!isBusy || !isOneWay) watch.strikes = 0
    else if (nowMs >= watch.pausedUntilMs && sentBytes > 0 && this.#addressesOf(agent).length > 0)
      void this.#probe(agent, watch, sentBytes / spanMs)
    return isBusy
  }

  async #probe(peer: AgentId, watch: Watch, rate: number): Promise<void> {
    const { agent, clock, logger } = this.#parts
    if (rate > behind.rateMax) {
      watch.strikes = 0
      return
    }
    watch.pausedUntilMs = Number.POSITIVE_INFINITY
    const rttMs = await agent.ping(peer).catch(() => 0)
    watch.pausedUntilMs = 0
    const delayMs = rttMs - (watch.stats.roundTripMs ?? 0)
    const isBehind = delayMs >= behind.delayMsMin && delayMs * rate >= behind.bytesMin
    watch.strikes = isBehind ? watch.strikes + 1 : 0
    const drainMs = rttMs + watch.queuedBytesMax / rate
    const isSafe = drainMs <= drainMsMax && watch.stats.heldBytes < behind.bytesMin
    if (watch.strikes < strikesMin || !isSafe || this.#watches.get(peer) !== watch) return
    watch.pausedUntilMs = clock.monotonicMs() + retryMs
    try {
      const { remoteAddress } = await agent.move(peer, this.#addressesOf(peer))
      logger.log('info', 'quic-left-for-tcp', { agent: peer, remoteAddress })
    } catch (error) {
      logger.log('debug', 'quic-kept', { agent: peer, reason: describeError(error) })
    }
  }

  #addressesOf(peer: AgentId): string[] {
    return this.#parts.agent.known(peer)?.addresses.filter((one) => tcpForm.test(one)) ?? []
  }
}

/** Within one machine no packet is lost. */
function isFarQuic({ transport, remoteAddress }: PeerInfo): boolean {
  return transport === 'quic' && !isNearAddress(remoteAddress)
}
