// Which release of Myelin each peer says it runs (docs/reference/session-protocol.md §3.8). It is for
// operators to read. No right and no rule of the protocol may depend on it.

import { RecentMap } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { darkTransportName, onionTransportName } from '@myelin/transport/hidden-address'
import { releasesRemembered } from './limits.ts'

/** Semantic Versioning, kept short, so that a peer cannot put a message of its own on a screen. */
const releasePattern = /^\d{1,4}\.\d{1,4}\.\d{1,6}(?:[-+][0-9A-Za-z.+-]{1,16})?$/

/** On these paths, a release would help to tell who is at the other end. */
export function mayTellRelease(transport: string): boolean {
  return transport !== onionTransportName && transport !== darkTransportName
}

export class Releases {
  /** What this agent tells, such as `0.2.0`. */
  readonly own: string
  readonly #told = new RecentMap<AgentId, string>(releasesRemembered)
  readonly #withoutProofs = new RecentMap<AgentId, true>(releasesRemembered)

  constructor(own: string) {
    this.own = own
  }

  /** What the peer said in its latest session; undefined if that was nothing, or no version. */
  of(agent: AgentId): string | undefined {
    return this.#told.peek(agent)
  }

  /** Whether the peer runs 0.2.0. The first build of 0.3.0 tells the same number, but knows post-quantum proofs. */
  isLegacy(agent: AgentId): boolean {
    return this.#withoutProofs.peek(agent) === true && this.of(agent) === '0.2.0'
  }

  /** A resumed handshake shows nothing, so it passes undefined. */
  noteHandshake(agent: AgentId, predatesProofs: boolean | undefined): void {
    if (predatesProofs) this.#withoutProofs.take(agent, () => true)
    else if (predatesProofs === false) this.#withoutProofs.delete(agent)
  }

  note(agent: AgentId, text: string | undefined): void {
    this.#told.delete(agent)
    if (text !== undefined && releasePattern.test(text)) this.#told.take(agent, () => text)
  }
}
