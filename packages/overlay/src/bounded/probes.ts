// Failure detection in a bounded view. Each member probes the neighbours that it has chosen and the
// peers of its topics, and decides for itself. A failure concerns only those that use the member, so
// no accusation is spread.

import type { Clock, Random, Timer } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { fraction } from '../choice.ts'
import { hasFlag } from '../kademlia/message.ts'
import type { Answered, Requests } from '../kademlia/requests.ts'
import type { Presence } from '../membership/presence.ts'
import { probeInterval, probesOfIntervalMax, reactionSpread } from './limits.ts'
import type { MemberList } from './member-list.ts'
import type { Neighbours } from './neighbours.ts'

export interface ProbesParts {
  readonly clock: Clock
  readonly random: Random
  readonly probeMs: number
  readonly requests: Requests
  readonly list: MemberList
  readonly neighbours: Neighbours
  isConnected(agent: AgentId): boolean
  learn(presence: Presence): void
  topicPeers(): Iterable<AgentId>
  /** `incarnation` is that of the presence by which the member was called, or 0. */
  failed(agent: AgentId, incarnation: number): void
  /** Called once in each interval. */
  tick(): void
}

export interface ProbeOptions {
  readonly isDirect?: boolean
  readonly incarnation?: number
  /** Called when the member has answered or failed. */
  readonly done?: () => void
}

export class Probes {
  readonly #parts: ProbesParts
  readonly #running = new Map<AgentId, (() => void)[]>()
  readonly #doubts = new Map<AgentId, Timer>()
  #timer: Timer | undefined
  #isClosed = false

  constructor(parts: ProbesParts) {
    this.#parts = parts
  }

  start(): void {
    const { clock, random, probeMs, tick } = this.#parts
    const waitMs = probeInterval * probeMs * (0.9 + fraction(random) / 5)
    this.#timer = clock.setTimer(waitMs, () => {
      this.start()
      tick()
      this.#probeAll()
    })
  }

  probe(agent: AgentId, options: ProbeOptions = {}): void {
    const { clock, requests, list, neighbours, failed, isConnected } = this.#parts
    const { isDirect = list.get(agent)?.isServer === true, incarnation = 0, done } = options
    if (this.#isClosed) {
      done?.()
      return
    }
    const running = this.#running.get(agent)
    const callers = running ?? []
    if (done !== undefined) callers.push(done)
    if (running !== undefined) return
    this.#running.set(agent, callers)
    const [wish, sentMs] = [neighbours.wishFor(agent), clock.monotonicMs()]
    const ask = (answered: Answered) =>
      requests.ask(agent, { kind: 'ping', flags: wish }, isDirect, answered)
    const end: Answered = (answer) => {
      this.#running.delete(agent)
      const listed = list.get(agent)
      if (answer === undefined) failed(agent, incarnation)
      else {
        if (listed !== undefined) listed.roundTripMs = clock.monotonicMs() - sentMs
        if (neighbours.wishFor(agent) !== wish) this.probe(agent)
        else if (wish !== 0) neighbours.answered(agent, hasFlag(answer, 'neighbour'))
      }
      for (const caller of callers) caller()
    }
    // A member with an open session may only be busy.
    ask((answer) => (answer === undefined && isConnected(agent) ? ask(end) : end(answer)))
  }

  /** Probes a member that this agent has only heard of. */
  call(member: Presence, options: ProbeOptions = {}): void {
    this.#parts.learn(member)
    this.probe(member.agent, { ...options, incarnation: member.incarnation })
  }

  /** Probes a member soon. Many may have lost it at the same moment. */
  doubt(agent: AgentId): void {
    const { clock, random, probeMs } = this.#parts
    if (this.#doubts.has(agent)) return
    const timer = clock.setTimer(fraction(random) * reactionSpread * probeMs, () => {
      this.#doubts.delete(agent)
      this.probe(agent)
    })
    this.#doubts.set(agent, timer)
  }

  close(): void {
    this.#isClosed = true
    this.#timer?.cancel()
    for (const timer of this.#doubts.values()) timer.cancel()
    for (const caller of [...this.#running.values()].flat()) caller()
    this.#running.clear()
  }

  #probeAll(): void {
    const { clock, probeMs, list, neighbours, topicPeers } = this.#parts
    const silentMs = (agent: AgentId) =>
      clock.monotonicMs() - (list.get(agent)?.receivedMs ?? -1e15)
    const intervalMs = probeInterval * probeMs
    // The others probe this agent, unless they have gone.
    const isDue = (agent: AgentId) =>
      silentMs(agent) > (neighbours.has(agent) ? 1.5 : 0.5) * intervalMs
    const others = [...new Set([...neighbours.all(), ...topicPeers()])].filter(isDue)
    others.sort((one, other) => silentMs(other) - silentMs(one))
    for (const agent of [...neighbours.chosen(), ...others.slice(0, probesOfIntervalMax)])
      this.probe(agent)
  }
}
