// Calls a configured peer again after its session was lost, for as long as it is away. Unlike
// `sessions.keep`, this opens no first session outside a mesh, holds no idle one open, and does not
// keep the process alive while it waits.

import { backoffMs, type Clock, type Random, type Timer } from '@myelin/base'
import type { PeerEvent } from '@myelin/fabric'
import type { AgentMesh } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import type { AgentCore } from '../core.ts'
import { peersOf } from './agent-peers.ts'

/** The least pause before a call, in which the process of a program without other work ends. */
const pauseMsMin = 250
/** After a session of this length, the pauses are short again. */
const stableMs = 10_000

export interface PeerReturnParts {
  readonly agent: Pick<
    AgentCore,
    'security' | 'configuration' | 'fabric' | 'peerMemory' | 'trust'
  > & {
    readonly mesh: AgentMesh | undefined
  }
  readonly clock: Clock
  readonly random: Random
}

const returnsOfAgents = new WeakMap<object, PeerReturn>()

/** `named` is the agent as its user sees it. */
export function returnToPeers(named: object, parts: PeerReturnParts): Disposable {
  const peerReturn = new PeerReturn(parts)
  returnsOfAgents.set(named, peerReturn)
  return peerReturn
}

/** Call this when a reload has removed a peer from the settings. */
export function stopReturningTo(named: object, peer: AgentId): void {
  returnsOfAgents.get(named)?.forget(peer)
}

class PeerReturn implements Disposable {
  readonly #parts: PeerReturnParts
  readonly #configured: Set<AgentId>
  readonly #attempts = new Map<AgentId, number>()
  readonly #timers = new Map<AgentId, Timer>()
  readonly #opened = new DisposableStack()
  readonly #closing = new AbortController()

  constructor(parts: PeerReturnParts) {
    this.#parts = parts
    const { configuration, fabric, peerMemory: memory, mesh } = parts.agent
    const { use, bootstrap } = configuration.discovery
    const firstContacts = mesh !== undefined && use.includes('bootstrap') ? bootstrap : []
    this.#configured = new Set(peersOf([...configuration.peers, ...firstContacts]))
    this.#opened.use(fabric.watchPeers((event) => this.#changed(event)))
    if (mesh === undefined) return
    this.#opened.use(
      mesh.watch(({ member: { agent, state } }) => {
        if (state === 'left' || state === 'failed') this.#callLater(agent)
      }),
    )
    // A member calls them when it starts, but they may be away then.
    for (const peer of [...this.#configured, ...memory.list().map(({ agent }) => agent)])
      this.#callLater(peer)
  }

  forget(peer: AgentId): void {
    this.#configured.delete(peer)
  }

  [Symbol.dispose](): void {
    this.#closing.abort()
    this.#opened.dispose()
    for (const timer of this.#timers.values()) timer.cancel()
  }

  #changed(event: PeerEvent): void {
    if (event.kind === 'connected') {
      this.#timers.get(event.peer.agent)?.cancel()
      this.#timers.delete(event.peer.agent)
    }
    if (event.kind !== 'disconnected') return
    if (event.durationMs >= stableMs) this.#attempts.delete(event.agent)
    const isIntended = event.code === 'SESSION_CLOSED' || event.errorReason === 'evicted'
    if (!isIntended) this.#callLater(event.agent)
  }

  #isMissing(peer: AgentId): boolean {
    const { fabric, peerMemory: memory, mesh, trust } = this.#parts.agent
    const { access } = this.#parts.agent.security
    const isNamed = this.#configured.has(peer) || (mesh !== undefined && memory.get(peer)?.isJoined)
    if (isNamed !== true || peer === fabric.id || this.#closing.signal.aborted) return false
    const isAdmitted = trust.get(peer) !== undefined || (mesh !== undefined && access.admitsUnknown)
    return isAdmitted && !access.judge.isShut(peer) && !fabric.isConnected(peer)
  }

  #callLater(peer: AgentId): void {
    if (this.#timers.has(peer) || !this.#isMissing(peer)) return
    const { clock, random } = this.#parts
    const attempt = (this.#attempts.get(peer) ?? 0) + 1
    this.#attempts.set(peer, attempt)
    const pauseMs = pauseMsMin + backoffMs(attempt, random)
    this.#timers.set(
      peer,
      clock.setTimer(pauseMs, () => void this.#call(peer)),
    )
  }

  async #call(peer: AgentId): Promise<void> {
    const { fabric } = this.#parts.agent
    // The agent reports each failed attempt as an event.
    if (this.#isMissing(peer) && !fabric.isKept(peer))
      await fabric.connect(peer, { signal: this.#closing.signal }).catch(() => {})
    this.#timers.get(peer)?.cancel()
    this.#timers.delete(peer)
    this.#callLater(peer)
  }
}
