// Tells a slow link from a silent server of NATS. A ping and its answer wait behind the data in both
// directions, so while a ping is open, silence may be the link's, and once it is answered, the server's.

import type { Clock } from '@myelin/base'
import { ProgressDeadline } from '@myelin/base/progress'
import * as limits from '../key-values/limits.ts'
import { type LinkState, RoundTrips } from '../key-values/link-state.ts'

export interface TrafficParts {
  readonly clock: Clock
  ping(): Promise<void>
  receivedBytes(): number
}

interface Ping {
  readonly sentMs: number
  /** What was sent between the ping before and this one. */
  readonly bytes: number
}

export class NatsTraffic implements LinkState {
  readonly trips: RoundTrips = new RoundTrips()
  readonly #parts: TrafficParts
  readonly #pings: Ping[] = []
  #sentBytes = 0
  #pongMs = 0
  /** The bytes that had come at the last pong, and at the last look. */
  #received = { atPong: 0, atLook: 0 }
  #download: ProgressDeadline | undefined

  constructor(parts: TrafficParts) {
    this.#parts = parts
    this.#ping()
  }

  sent(bytes: number): void {
    this.#sentBytes += bytes
    // Among small messages, pings would cost throughput.
    if (bytes >= limits.transferBytesMin || this.#sentBytes >= 4 * limits.transferBytesMin)
      this.#ping()
  }

  /** Call it repeatedly while an answer is awaited. */
  isTransferring(): boolean {
    const { clock, receivedBytes } = this.#parts
    const [nowMs, bytes, received] = [clock.monotonicMs(), receivedBytes(), this.#received]
    const [oldest] = this.#pings
    const { outageMs } = this.trips
    if (bytes - received.atPong >= limits.transferBytesMin) {
      if (oldest === undefined) this.#ping()
      // What has come before the ping may have come long ago.
      else if (bytes > received.atLook)
        this.#download ??= new ProgressDeadline(limits.quietMs + outageMs, nowMs)
    }
    const isDownload = nowMs < (this.#download?.dueMs ?? nowMs)
    if (isDownload) this.#download?.advance(bytes - received.atLook, nowMs)
    received.atLook = bytes
    if (oldest === undefined || nowMs - oldest.sentMs < limits.sampleMs / 2) return false
    if (isDownload) return true
    const isUpload = this.#pings.some((ping) => ping.bytes >= limits.transferBytesMin)
    return isUpload && this.#openMs(oldest) < oldest.bytes / limits.slowUploadBytesPerMs + outageMs
  }

  /** Whether a far link stands still, and may come back. Call it repeatedly while an answer is late. */
  isStalled(): boolean {
    const [oldest] = this.#pings
    if (oldest === undefined && this.trips.isFar) this.#ping()
    const openMs = oldest === undefined ? 0 : this.#openMs(oldest)
    return openMs > limits.patienceMs && openMs < this.trips.outageMs
  }

  #openMs({ sentMs }: Ping): number {
    return this.#parts.clock.monotonicMs() - Math.max(sentMs, this.#pongMs)
  }

  #ping(): void {
    const { clock, ping, receivedBytes } = this.#parts
    const sentMs = clock.monotonicMs()
    this.#pings.push({ sentMs, bytes: this.#sentBytes })
    this.#sentBytes = 0
    const answered = (): void => {
      this.#pings.shift()
      this.#pongMs = clock.monotonicMs()
      this.#received = { atPong: receivedBytes(), atLook: receivedBytes() }
      this.#download = undefined
      this.trips.note(this.#pongMs - sentMs)
      if (this.trips.isFar && this.trips.count < limits.tripsMin) this.#ping()
    }
    ping().then(answered, () => this.#pings.shift())
  }
}
