// Keeps mail in the outbox while its recipient lacks something that this agent requires of its peers.
// A session would refuse such a recipient, but a relay, a bundle or a mix would deliver to it.

import type { PeerAuthorizer } from '@myelin/admission'
import { type Clock, choreClock, type Timer } from '@myelin/base'
import type { AgentId } from '@myelin/identity'

interface RecipientCheckParts {
  readonly judge: Pick<PeerAuthorizer, 'unmetBy'>
  readonly clock: Clock
  /** Asks others for the certificate of an agent. */
  search(agent: AgentId): Promise<unknown>
  /** Makes the mailbox ask again, if it still has mail for the agent. */
  changed(agent: AgentId): void
}

const pauseMs = 5000

export class RecipientCheck implements Disposable {
  readonly #parts: RecipientCheckParts
  /** The searches that run, or the pauses after them. */
  readonly #searches = new Map<AgentId, Timer | undefined>()

  constructor(parts: RecipientCheckParts) {
    this.#parts = parts
  }

  /** Says why mail for an agent has to wait, and searches for what is missing. */
  readonly refusalOf = (agent: AgentId): string | undefined => {
    const reason = this.#parts.judge.unmetBy(agent)
    if (reason === undefined) return undefined
    if (!this.#searches.has(agent)) void this.#search(agent)
    return `the recipient does not meet what this agent requires (${reason})`
  };

  [Symbol.dispose](): void {
    for (const pause of this.#searches.values()) pause?.cancel()
    this.#searches.clear()
  }

  async #search(agent: AgentId): Promise<void> {
    const { search, changed, clock } = this.#parts
    this.#searches.set(agent, undefined)
    await search(agent).catch(() => {})
    if (!this.#searches.has(agent)) return
    const end = (): void => {
      this.#searches.delete(agent)
      changed(agent)
    }
    if (this.#parts.judge.unmetBy(agent) === undefined) end()
    else this.#searches.set(agent, choreClock(clock).setTimer(pauseMs, end))
  }
}
