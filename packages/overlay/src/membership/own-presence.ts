// This agent's presence in the mesh. It is signed again when it has changed, when it is getting
// old, and when another member doubts it.

import type { Clock, Timer } from '@myelin/base'
import type { AgentId, EnvelopeSigner } from '@myelin/identity'
import { presenceRenewalMs } from './limits.ts'
import {
  type Presence,
  type PresenceFields,
  presenceSigningBytes,
  sealPresence,
} from './presence.ts'

export interface OwnPresenceParts {
  readonly agent: AgentId
  readonly signer: EnvelopeSigner
  readonly clock: Clock
  describe(): PresenceFields
  /** Called when a new presence has replaced the old one. */
  changed(presence: Presence, old: Presence | undefined): void
}

export class OwnPresence {
  readonly #parts: OwnPresenceParts
  #current: Presence | undefined
  /**
   * The highest incarnation that was signed, is being signed, or was seen by others in an earlier
   * run.
   */
  #incarnation = 0
  #renewal: Timer | undefined

  constructor(parts: OwnPresenceParts) {
    this.#parts = parts
  }

  /** Undefined until the first one is signed. */
  get current(): Presence | undefined {
    return this.#current
  }

  /** Resolves when the presence is signed, if the key needs time. */
  announce(isLeaving = false): void | Promise<void> {
    const { agent, signer, clock, describe } = this.#parts
    const incarnation = Math.max(Math.floor(clock.wallMs()), this.#incarnation + 1)
    this.#incarnation = incarnation
    const body = { agent, incarnation, isLeaving, ...describe() }
    const signature = signer.sign(presenceSigningBytes(body))
    const adopt = (bytes: Uint8Array) => {
      if (incarnation < this.#incarnation) return
      const old = this.#current
      this.#current = sealPresence(body, bytes)
      this.#parts.changed(this.#current, old)
    }
    this.#renewal?.cancel()
    if (!isLeaving)
      this.#renewal = clock.setTimer(presenceRenewalMs, () => {
        this.announce()
      })
    // If the key provider fails, it is asked again on the next occasion. The old presence stays
    // valid until then.
    if (!(signature instanceof Uint8Array)) return signature.then(adopt, () => {})
    adopt(signature)
  }

  /** Whether no later incarnation was signed or is being signed. */
  isLatest(incarnation: number): boolean {
    return incarnation === this.#incarnation
  }

  /** Signs a presence above an incarnation that this agent has signed, in this run or an earlier one. */
  refute(incarnation: number): void {
    if (incarnation < this.#incarnation) return
    this.#incarnation = incarnation
    this.announce(this.#current?.isLeaving)
  }

  close(): void {
    this.#renewal?.cancel()
  }
}
