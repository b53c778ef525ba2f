// The sessions of simulated members. No handshake is computed: opening one takes three round trips
// and the bytes that real ones take. A session ends when it is idle, as the pool ends it, or when
// its heartbeat has missed a host that lost power.

import type { AgentId } from '@myelin/identity'
import type { Simulation } from '@myelin/testkit'
import { sessionCosts, wireBytesOf } from '../mesh/session-costs.ts'

export interface Endpoint {
  readonly agent: AgentId
  /** A host that lost power answers nothing; one whose process has ended refuses calls. */
  state: 'up' | 'powerless' | 'ended'
  /** Members with different numbers do not reach each other. */
  side: number
  /** Whether it can be called only through a neighbour. */
  readonly isBehindNat: boolean
  readonly sessions: Map<AgentId, Session>
  /** Its share of the bytes of its sessions, and the sessions that others have opened with it. */
  bytes: number
  calls: number
  connected(agent: AgentId): void
  disconnected(agent: AgentId, wasIdle: boolean): void
  needs(agent: AgentId): boolean
  /** Finds a neighbour of a member that does not answer at its address. */
  findRoute(agent: AgentId, done: (isFound: boolean) => void): void
}

interface Letter {
  readonly bytes: number
  readonly from: Endpoint
  deliver(): void
  failed(): void
}

export interface Session {
  readonly caller: Endpoint
  readonly callee: Endpoint
  /** What waits for the handshake; undefined once it is open. */
  waiting: Letter[] | undefined
  usedMs: number
  /** Messages keep their order. */
  arrivalMs: number
}

/** As the settings of a bounded view have them, in ms. */
const times = { idle: 30_000, check: 15_000, heartbeat: 90_000, dial: 30_000, tunnel: 250 } as const
const link = { delayMs: 10, jitterMs: 20 } as const
/** The default of `limits.sessionsMax`. */
const sessionsMax = 1000

export class Sessions {
  readonly endpoints = new Map<AgentId, Endpoint>()
  readonly #simulation: Simulation
  readonly #tickets = new WeakMap<Endpoint, WeakSet<Endpoint>>()

  constructor(simulation: Simulation) {
    this.#simulation = simulation
  }

  add(endpoint: Endpoint): void {
    this.endpoints.set(endpoint.agent, endpoint)
    this.#tickets.set(endpoint, new WeakSet())
    this.#check(endpoint)
  }

  send(to: AgentId, letter: Letter): void {
    const { from } = letter
    const callee = this.endpoints.get(to)
    if (from.state !== 'up' || callee === undefined) return
    const session = from.sessions.get(to)
    if (session === undefined) this.#dial(from, callee, letter)
    else if (session.waiting !== undefined) session.waiting.push(letter)
    else this.#carry(session, letter)
  }

  stop(endpoint: Endpoint, state: 'powerless' | 'ended'): void {
    endpoint.state = state
    for (const session of state === 'ended' ? [...endpoint.sessions.values()] : [])
      this.#simulation.schedule(Math.max(0, session.arrivalMs - this.#simulation.nowMs) + 30, () =>
        this.#close(session, false),
      )
  }

  #dial(caller: Endpoint, callee: Endpoint, first: Letter): void {
    const simulation = this.#simulation
    const session = { caller, callee, waiting: [first], usedMs: simulation.nowMs, arrivalMs: 0 }
    caller.sessions.set(callee.agent, session)
    const fail = () => {
      if (caller.sessions.get(callee.agent) !== session || session.waiting === undefined) return
      caller.sessions.delete(callee.agent)
      for (const letter of caller.state === 'up' ? session.waiting : []) letter.failed()
    }
    const open = (trips: number) =>
      simulation.schedule(2 * trips * this.#wayMs(), () => this.#open(session) || fail())
    const isDirect = isReachable(caller, callee) && !callee.isBehindNat
    if (isDirect) {
      open(3)
      return
    }
    const isRefused = callee.state === 'ended' && caller.side === callee.side
    simulation.schedule(isRefused ? 2 * this.#wayMs() : times.tunnel, () =>
      caller.findRoute(callee.agent, (isFound) => {
        if (isFound && isReachable(caller, callee)) open(6)
        else simulation.schedule(isRefused ? 0 : times.dial, fail)
      }),
    )
  }

  #open(session: Session): boolean {
    const { caller, callee, waiting } = session
    if (waiting === undefined || caller.sessions.get(callee.agent) !== session) return true
    if (!isReachable(caller, callee) || callee.sessions.size >= sessionsMax) return false
    const crossed = callee.sessions.get(caller.agent)
    const isResumed = this.#tickets.get(caller)?.has(callee) === true
    this.#tickets.get(caller)?.add(callee)
    const { resumedHandshakeBytes, fullHandshakeBytes } = sessionCosts
    charge(session, isResumed ? resumedHandshakeBytes : fullHandshakeBytes)
    callee.calls += 1
    callee.sessions.set(caller.agent, session)
    session.waiting = undefined
    caller.connected(callee.agent)
    callee.connected(caller.agent)
    for (const letter of [...waiting, ...(crossed?.waiting ?? [])]) this.#carry(session, letter)
    return true
  }

  #carry(session: Session, letter: Letter): void {
    const simulation = this.#simulation
    letter.from.bytes += wireBytesOf(letter.bytes)
    if (!isReachable(session.caller, session.callee)) return
    session.usedMs = simulation.nowMs
    session.arrivalMs = Math.max(session.arrivalMs, simulation.nowMs + this.#wayMs())
    simulation.schedule(session.arrivalMs - simulation.nowMs, letter.deliver)
  }

  #close(session: Session, wasIdle: boolean): void {
    const { caller, callee } = session
    for (const [one, other] of [
      [caller, callee],
      [callee, caller],
    ] as const) {
      if (one.sessions.get(other.agent) !== session || session.waiting !== undefined) continue
      one.sessions.delete(other.agent)
      one.bytes += sessionCosts.closeBytes / 2
      if (one.state === 'up') one.disconnected(other.agent, wasIdle)
    }
  }

  #check(endpoint: Endpoint): void {
    const simulation = this.#simulation
    simulation.schedule(times.check, () => {
      if (endpoint.state !== 'up') return
      for (const [agent, session] of [...endpoint.sessions]) {
        if (session.waiting !== undefined) continue
        const quietMs = simulation.nowMs - session.usedMs
        const isOwn = session.caller === endpoint
        if (!isReachable(session.caller, session.callee)) {
          if (quietMs > times.heartbeat) this.#close(session, false)
        } else if (isOwn && quietMs >= times.idle && !endpoint.needs(agent))
          this.#close(session, true)
        else if (isOwn) charge(session, (sessionCosts.restingBytesPerSecond * times.check) / 1000)
      }
      this.#check(endpoint)
    })
  }

  #wayMs(): number {
    return link.delayMs + this.#simulation.network.random.exponential(link.jitterMs)
  }
}

function isReachable(one: Endpoint, other: Endpoint): boolean {
  return one.state === 'up' && other.state === 'up' && one.side === other.side
}

function charge({ caller, callee }: Session, bytes: number): void {
  caller.bytes += bytes / 2
  callee.bytes += bytes / 2
}
