// When this agent last had a session with each peer, and why it cannot open one. It is kept in
// memory, so it begins with the process.

import { type Clock, RecentMap } from '@myelin/base'
import type { Fabric, PeerEvent } from '@myelin/fabric'
import type { AgentId } from '@myelin/identity'
import type { Releases, Session } from '@myelin/session'

export interface Failure {
  readonly code: string
  readonly reason: string
  readonly errorReason?: string | undefined
}

export interface Contact {
  /** When the last session ended, as Unix time in ms. */
  readonly endedMs?: number | undefined
  /** When the last record of that session arrived, as Unix time in ms. */
  readonly heardMs?: number | undefined
  readonly ending?: Failure | undefined
  /** Bytes of the sessions that have ended. */
  readonly bytesSent?: number
  readonly bytesReceived?: number
  /** Since when the agent has been calling in vain, on the monotonic clock, and the latest reason. */
  readonly failing?: (Failure & { readonly sinceMs: number }) | undefined
  /** When the latest attempt since the last session began, and when the next one is due, as Unix time in ms. */
  readonly calledMs?: number | undefined
  readonly retryMs?: number | undefined
  /** Why the latest attempt to keep it connected has failed, which may be before any address was dialled. */
  readonly fault?: string | undefined
  /** The latest failure of each address since the last session. */
  readonly dials?: readonly (Failure & { readonly address: string })[] | undefined
}

const contactsMax = 4096
const dialsMax = 16
const untried = {
  calledMs: undefined,
  retryMs: undefined,
  fault: undefined,
  dials: undefined,
} as const

/** Whether a session has ended because the peer's agent closed. */
export function isStop(ending: Failure | undefined): boolean {
  return ending?.errorReason === 'peer_stopped'
}

export class Contacts {
  /** When the agent started, as Unix time in ms. */
  readonly startedMs: number
  readonly #clock: Clock
  readonly #releases: Releases | undefined
  readonly #contacts = new RecentMap<AgentId, Contact>(contactsMax)

  constructor(fabric: Pick<Fabric, 'watchPeers'>, clock: Clock, releases: Releases | undefined) {
    this.#releases = releases
    this.#clock = clock
    this.startedMs = clock.wallMs()
    fabric.watchPeers((event) => this.#note(event))
  }

  of(agent: AgentId): Contact {
    return this.#contacts.peek(agent) ?? {}
  }

  /** When the last record of a session arrived, to a tenth of a second so that it stays the same. */
  heardIn(session: Pick<Session, 'receivedMs'>): number {
    const startMs = Math.round((this.#clock.wallMs() - this.#clock.monotonicMs()) / 100) * 100
    return Math.min(Math.round(startMs + session.receivedMs), this.#clock.wallMs())
  }

  /** The release of Myelin that the peer named in its last session, if it did. */
  versionOf(agent: AgentId): string | undefined {
    return this.#releases?.of(agent)
  }

  /** Whether the peer has said that it has no home, so that its key ends with its process. */
  isTemporary(agent: AgentId): boolean {
    return this.#releases?.isTemporary(agent) === true
  }

  #note(event: PeerEvent): void {
    const agent = event.kind === 'connected' ? event.peer.agent : event.agent
    // A peer that has called for the first time has no failure to clear.
    if (event.kind === 'connected' && this.#contacts.peek(agent) === undefined) return
    const change = this.#changeBy(event, this.of(agent))
    if (change !== undefined) this.#change(agent, change)
  }

  #changeBy(event: PeerEvent, before: Contact): Contact | undefined {
    const nowMs = this.#clock.wallMs()
    if (event.kind === 'connected') return { ...untried, failing: undefined }
    if (event.kind === 'connecting') return { calledMs: nowMs, retryMs: undefined }
    if (!('code' in event)) return undefined
    const { code, reason } = event
    if (event.kind === 'dial-failed') {
      const { address } = event
      const others = (before.dials ?? []).filter((one) => one.address !== address)
      return { dials: [...others, { address, code, reason }].slice(-dialsMax) }
    }
    if (event.kind === 'disconnected') {
      const bytesSent = (before.bytesSent ?? 0) + event.stats.bytesSent
      const bytesReceived = (before.bytesReceived ?? 0) + event.stats.bytesReceived
      const times = { endedMs: nowMs, heardMs: Math.round(nowMs - event.silentMs) }
      const ending = { code, reason, errorReason: event.errorReason }
      return { ...untried, ...times, ending, bytesSent, bytesReceived }
    }
    if (event.kind !== 'reconnecting') return undefined
    const sinceMs = before.failing?.sinceMs ?? this.#clock.monotonicMs()
    const fault = event.wasConnected ? undefined : reason
    return { failing: { sinceMs, code, reason }, fault, retryMs: nowMs + event.retryMs }
  }

  #change(agent: AgentId, change: Contact): void {
    const contact = { ...this.of(agent), ...change }
    this.#contacts.set(agent, contact)
  }
}
