// Slows down a peer that sends faster than its rate limits allow. Its messages wait here, in order,
// and keep their credit, so its `send` waits too and nothing is lost.

import { BoundedQueue, type Clock, type Timer } from '@myelin/base'
import type { Link } from '@myelin/connections'
import { pacedLookMs } from '@myelin/connections'
import type { SecurityLog } from '@myelin/guard'
import type { AgentId } from '@myelin/identity'
import type { IncomingMessage } from '@myelin/session'
import { pacedRequestMsMax, pacedSessionsMax } from '../limits.ts'
import type { HeldMax } from './handler-runs.ts'

export interface PacerParts {
  readonly clock: Clock
  readonly log: SecurityLog
  /** What may wait for one peer, whatever number of sessions it has had. */
  readonly held: HeldMax
  /** How long the limits of the peer keep this message back. */
  delayMs(message: IncomingMessage, link: Link): number
  /** Whether the peer is told if the limits refuse this message. */
  isAnswered(message: IncomingMessage): boolean
  /** `isAhead` is true if the message overtakes others that wait. */
  deliver(message: IncomingMessage, link: Link, isAhead?: boolean): void
}

interface Line {
  /** The urgent messages, and the others. */
  readonly queues: readonly [Queue, Queue]
  /** The number of messages of each session. They keep it in memory after its end. */
  readonly sessions: Map<Link, number>
  bytes: number
  /** When the peer was last told that it is held back. */
  toldMs: number
  timer?: Timer
}

type Queue = BoundedQueue<readonly [IncomingMessage, Link]>

export class Pacer {
  readonly #parts: PacerParts
  readonly #lines = new Map<AgentId, Line>()

  constructor(parts: PacerParts) {
    this.#parts = parts
  }

  /** Delivers a message at once, or when the limits of its sender allow it. */
  take(message: IncomingMessage, link: Link): void {
    const waitMs = this.#parts.delayMs(message, link)
    const isFree = waitMs === 0 && this.#lines.size === 0
    if (isFree) this.#parts.deliver(message, link)
    else if (!this.#keep(message, link, waitMs))
      this.#parts.deliver(message, link, this.holdsBack(link))
  }

  holdsBack({ session }: Link): boolean {
    return this.#lines.has(session.peer.agent)
  }

  close(): void {
    for (const { timer } of this.#lines.values()) timer?.cancel()
    this.#lines.clear()
  }

  /** Returns false if the message does not wait. */
  #keep(message: IncomingMessage, link: Link, waitMs: number): boolean {
    const { isAnswered, held } = this.#parts
    const { agent } = link.session.peer
    const known = this.#lines.get(agent)
    if (waitMs === 0 && known === undefined) return false
    // A caller is better served by a refusal than by a long wait.
    if (waitMs > pacedRequestMsMax && isAnswered(message)) return false
    const line = known ?? this.#open(agent, waitMs)
    const isUrgent = message.priority === 'critical' || message.priority === 'high'
    const count = line.sessions.get(link) ?? 0
    // Only a peer that opens further sessions to get more credit finds the line full.
    const isFull =
      line.bytes >= held.bytes || (count === 0 && line.sessions.size >= pacedSessionsMax)
    if (isFull || !line.queues[isUrgent ? 0 : 1].push([message, link])) return false
    line.sessions.set(link, count + 1)
    const { payload } = message
    line.bytes += payload.length
    // A view keeps its whole record in memory. Each session limits that only for itself.
    if (2 * payload.length < payload.buffer.byteLength) message.payload = new Uint8Array(payload)
    return true
  }

  #open(agent: AgentId, waitMs: number): Line {
    const { log, held } = this.#parts
    const queue = (): Queue => new BoundedQueue(held.messages)
    const line: Line = {
      queues: [queue(), queue()],
      sessions: new Map(),
      bytes: 0,
      toldMs: -Infinity,
    }
    this.#lines.set(agent, line)
    this.#wait(agent, line, waitMs)
    log.record({ kind: 'rate-slowed', severity: 'info', agent })
    return line
  }

  /** The limits may change in the meantime, so a long wait is cut short. */
  #wait(agent: AgentId, line: Line, waitMs: number): void {
    const delayMs = Math.ceil(Math.min(waitMs, pacedLookMs))
    line.timer = this.#parts.clock.setTimer(delayMs, () => this.#go(agent, line))
  }

  #go(agent: AgentId, line: Line): void {
    // This comes first, so that the line goes on if a delivery throws.
    this.#wait(agent, line, pacedLookMs)
    const waitMs = this.#deliverDue(line)
    line.timer?.cancel()
    if (waitMs > 0) this.#wait(agent, line, waitMs)
    else this.#lines.delete(agent)
    this.#tell(line)
  }

  /** Otherwise the peer would replace a session whose queue stands still, and lose that queue. */
  #tell(line: Line): void {
    const nowMs = this.#parts.clock.monotonicMs()
    if (nowMs - line.toldMs < pacedLookMs) return
    line.toldMs = nowMs
    for (const { session } of line.sessions.keys()) session.holdBack()
  }

  /** Returns how long the next message has to wait, or 0 if none is left. */
  #deliverDue(line: Line): number {
    const { delayMs, deliver } = this.#parts
    for (const queue of line.queues)
      for (let next = queue.peek(); next !== undefined; next = queue.peek()) {
        const { served } = next[0]
        if (served !== undefined && served.remainingMs <= 0)
          served.cancel('SESSION_REQUEST_TIMEOUT')
        const waitMs = delayMs(...next)
        if (waitMs > 0) return waitMs
        queue.shift()
        const [message, link] = next
        const left = (line.sessions.get(link) as number) - 1
        if (left > 0) line.sessions.set(link, left)
        else line.sessions.delete(link)
        line.bytes -= message.payload.length
        deliver(message, link)
      }
    return line.queues[0].size > 0 ? 1 : 0
  }
}
