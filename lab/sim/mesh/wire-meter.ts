// Counts the bytes that simulated messages would take on the wire. The first message between two
// hosts opens a session, which has heartbeats while it rests, and ends when it stays unused.

import type { AgentId } from '@myelin/identity'
import type { Simulation } from '@myelin/testkit'
import { poolIdleMs } from '../../../packages/connections/src/limits.ts'
import { sessionCosts, wireBytesOf } from './session-costs.ts'

/** The default of the setting session.heartbeatIntervalMs. */
const heartbeatMs = 30_000

interface Session {
  usedMs: number
  /** Its heartbeats are counted up to this time. */
  countedMs: number
  isOpen: boolean
}

export class WireMeter {
  readonly #simulation: Simulation
  /** By the pair of agents. Closed ones stay, because the next one is resumed. */
  readonly #sessions = new Map<string, Session>()
  #bytes = 0

  constructor(simulation: Simulation) {
    this.#simulation = simulation
  }

  /** The bytes of all hosts so far. */
  read(): number {
    for (const session of this.#sessions.values()) this.#rest(session)
    return Math.round(this.#bytes)
  }

  /** Opens a session unless there is one. */
  connect(one: AgentId, other: AgentId): void {
    const key = one < other ? one + other : other + one
    const before = this.#sessions.get(key)
    if (before === undefined) this.#bytes += sessionCosts.fullHandshakeBytes
    else this.#rest(before)
    if (before?.isOpen === false) this.#bytes += sessionCosts.resumedHandshakeBytes
    const { nowMs } = this.#simulation
    this.#sessions.set(key, { usedMs: nowMs, countedMs: nowMs, isOpen: true })
  }

  send(from: AgentId, to: AgentId, payloadBytes: number): void {
    this.connect(from, to)
    this.#bytes += wireBytesOf(payloadBytes)
  }

  #rest(session: Session): void {
    if (!session.isOpen) return
    const { nowMs } = this.#simulation
    const endMs = session.usedMs + poolIdleMs
    const beats = Math.floor((Math.min(nowMs, endMs) - session.countedMs) / heartbeatMs)
    session.countedMs += beats * heartbeatMs
    this.#bytes += beats * (heartbeatMs / 1000) * sessionCosts.restingBytesPerSecond
    session.isOpen = nowMs < endMs
    if (!session.isOpen) this.#bytes += sessionCosts.closeBytes
  }
}
