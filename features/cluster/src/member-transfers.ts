// Knows with which members data of the cluster is in flight on a far or slow link. The sender learns
// it from its session, and tells the receiver. Traffic of other features never counts as a transfer.

import type { Clock, Timer } from '@myelin/base'
import { ProgressDeadline } from '@myelin/base/progress'
import type { MemberLinks } from '@myelin/consensus'
import type { Fabric } from '@myelin/fabric'
import type { AgentId } from '@myelin/identity'
import { noticeMs } from './limits.ts'

/** Frames of one byte: data is on its way, or all has arrived. */
const notices = { sending: 0xfb, done: 0xfc } as const

export interface MemberTransfersParts {
  readonly agent: Pick<Fabric, 'flush' | 'sessionsWith' | 'transferredBytes'>
  readonly clock: Clock
  send(to: string, frame: Uint8Array): void
  isMember(from: AgentId): boolean
}

interface Sending {
  /** Frames that the member has not confirmed. */
  readonly frames: Set<{ readonly sinceMs: number }>
  /** One of them takes long, and the link moves or is in an outage. */
  isSlow: boolean
  timer?: Timer
  /** The confirmation that frames wait for, and the next one, which has not been asked for yet. */
  flushing: Promise<void>
  nextFlush?: Promise<void> | undefined
}

export class MemberTransfers implements MemberLinks, Disposable {
  readonly #parts: MemberTransfersParts
  readonly #sending = new Map<string, Sending>()
  /** When each member has last announced data. */
  readonly #notices = new Map<string, number>()
  readonly #receivedBytes = new WeakMap<object, number>()

  constructor(parts: MemberTransfersParts) {
    this.#parts = parts
  }

  outageMs(member: string): number | undefined {
    return this.#parts.agent.sessionsWith(member as AgentId)[0]?.outageMs
  }

  isTransferring(member: string): boolean {
    if (this.isSending(member)) return true
    const noticedMs = this.#notices.get(member)
    if (noticedMs === undefined) return false
    return this.#parts.clock.monotonicMs() - noticedMs < (this.outageMs(member) ?? 0)
  }

  isLoaded(member: string): boolean {
    const [session] = this.#parts.agent.sessionsWith(member as AgentId)
    if (!session?.outageMs) return false
    const { bytesReceived, queuedBytes } = session.stats
    const before = this.#receivedBytes.get(session) ?? bytesReceived
    this.#receivedBytes.set(session, bytesReceived)
    return bytesReceived > before || queuedBytes > 0
  }

  isSending(member: string): boolean {
    return this.#sending.get(member)?.isSlow === true
  }

  /** Takes a notice. Returns false for any other frame. */
  take(from: AgentId, [kind]: Uint8Array): boolean {
    if (kind === notices.done) this.#notices.delete(from)
    else if (kind !== notices.sending) return false
    else if (this.#parts.isMember(from)) this.#notices.set(from, this.#parts.clock.monotonicMs())
    return true
  }

  /** Follows a frame that is being handed to the session. Resolves when it has arrived or is lost. */
  async follow(to: string, handedOver: Promise<void>): Promise<void> {
    const sending = this.#sending.get(to) ?? this.#begin(to)
    const frame = { sinceMs: this.#parts.clock.monotonicMs() }
    sending.frames.add(frame)
    try {
      await handedOver
      if (this.outageMs(to)) await this.#flush(to, sending)
    } catch {
      // The protocol sends it again.
    }
    sending.frames.delete(frame)
  }

  [Symbol.dispose](): void {
    for (const { timer } of this.#sending.values()) timer?.cancel()
  }

  #begin(to: string): Sending {
    const { agent, clock, send } = this.#parts
    const sending: Sending = { frames: new Set(), isSlow: false, flushing: Promise.resolve() }
    let deadline: ProgressDeadline | undefined
    let lastBytes = agent.transferredBytes(to as AgentId)
    const look = (): void => {
      const [nowMs, bytes] = [clock.monotonicMs(), agent.transferredBytes(to as AgentId)]
      const [[oldest], outageMs, wasSlow] = [sending.frames, this.outageMs(to), sending.isSlow]
      if (outageMs) deadline ??= new ProgressDeadline(outageMs, nowMs)
      deadline?.advance(bytes - lastBytes, nowMs)
      lastBytes = bytes
      const isLate = oldest !== undefined && nowMs - oldest.sinceMs >= noticeMs / 2
      sending.isSlow = isLate && deadline !== undefined && nowMs < deadline.dueMs
      if (sending.isSlow || wasSlow)
        send(to, Uint8Array.of(sending.isSlow ? notices.sending : notices.done))
      if (oldest === undefined) this.#sending.delete(to)
      else sending.timer = clock.setTimer(noticeMs, look)
    }
    sending.timer = clock.setTimer(noticeMs, look)
    this.#sending.set(to, sending)
    return sending
  }

  /** One confirmation is in progress at a time, and the frames that are sent meanwhile share the next. */
  #flush(to: string, sending: Sending): Promise<void> {
    sending.nextFlush ??= sending.flushing.then(() => {
      sending.nextFlush = undefined
      sending.flushing = this.#parts.agent.flush(to, { priority: 'high' }).catch(() => {})
      return sending.flushing
    })
    return sending.nextFlush
  }
}
