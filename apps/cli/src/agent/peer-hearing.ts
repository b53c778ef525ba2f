// Finds out whether peers still answer. If a machine loses its network, its session stays open
// until several heartbeats are missing. To know sooner, you have to ping the peer.

import { answerMs } from '@myelin/feature'
import type { AgentControl } from './command-calls.ts'

/** Returns the round-trip time, or null if no answer comes in time. */
export async function pingPeer(
  control: AgentControl,
  agent: string,
  { timeoutMs, signal }: { readonly timeoutMs: number; readonly signal: AbortSignal },
): Promise<number | null> {
  const answer = control.call('ping', { to: agent, timeoutMs }, signal)
  return await answer.then(
    ({ roundTripMs }) => Math.round(roundTripMs * 100) / 100,
    () => null,
  )
}

interface Heard {
  bytesReceived: number
  atMs: number
  /** False while no traffic has come since the start, because the peer may have been silent for long. */
  isSure: boolean
  isAsked: boolean
}

/** Tracks when each peer was last heard of, by its traffic, and pings those that are quiet. */
export class PeerHearing {
  readonly #ask: (agent: string) => Promise<unknown>
  readonly #peers = new Map<string, Heard>()

  /** `ask` resolves when the peer has answered or the time is up. */
  constructor(ask: (agent: string) => Promise<unknown>) {
    this.#ask = ask
  }

  /** Call this at intervals, with the peers that have a session. */
  look(
    peers: readonly { readonly agent: string; readonly bytesReceived: number }[],
    nowMs: number,
  ): void {
    const there = new Set(peers.map(({ agent }) => agent))
    for (const agent of this.#peers.keys()) if (!there.has(agent)) this.#peers.delete(agent)
    for (const { agent, bytesReceived } of peers) {
      const heard = this.#peers.get(agent)
      if (heard === undefined) {
        this.#peers.set(agent, { bytesReceived, atMs: nowMs, isSure: false, isAsked: false })
      } else if (heard.bytesReceived !== bytesReceived) {
        heard.bytesReceived = bytesReceived
        heard.atMs = nowMs
        heard.isSure = true
      } else if (!heard.isAsked && (!heard.isSure || nowMs - heard.atMs >= answerMs)) {
        heard.isAsked = true
        // The answer counts as traffic, which the next look sees.
        void this.#ask(agent).finally(() => {
          heard.isAsked = false
        })
      }
    }
  }

  /** Returns `now`, the time since the last traffic, or `…` while the first ping is open. */
  lastHeard(agent: string, nowMs: number): string {
    const { atMs, isSure } = this.#peers.get(agent) ?? { atMs: nowMs, isSure: false }
    const silentMs = nowMs - atMs
    // Quiet peers are pinged first, so that they have time to answer.
    if (silentMs < 2 * answerMs) return isSure ? 'now' : '…'
    const seconds = Math.floor(silentMs / 1000)
    return isSure ? `${seconds} s ago` : `over ${seconds} s ago`
  }
}
