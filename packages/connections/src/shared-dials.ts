// Lets all callers that want a session with one peer wait for the same attempt.

import type { Clock } from '@myelin/base'
import { withDeadline } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import type { Dialer, LinkOptions } from './dialer.ts'
import type { Link, Links } from './links.ts'

/** One attempt to open a session, shared by all callers that want one. */
interface Attempt {
  readonly link: Promise<Link>
  readonly stop: AbortController
  readonly token: Uint8Array | undefined
  waiting: number
}

export class SharedDials {
  readonly #attempts = new Map<AgentId, Attempt>()
  readonly #dialer: Dialer
  readonly #links: Links
  readonly #clock: Clock

  constructor(dialer: Dialer, links: Links, clock: Clock) {
    this.#dialer = dialer
    this.#links = links
    this.#clock = clock
  }

  /**
   * A caller that stops waiting leaves the attempt to the others. The attempt is cancelled when no
   * caller is left. The failure of an attempt without a caller's token is no answer to that caller.
   */
  async dial(agent: AgentId, options: LinkOptions, isAsked: boolean): Promise<Link> {
    const clock = this.#clock
    const { signal, token } = options
    const what = 'the session'
    let attempt = this.#attempts.get(agent)
    while (attempt && (attempt.stop.signal.aborted || (token && token !== attempt.token))) {
      const ended = attempt.link.then(
        () => {},
        () => {},
      )
      await withDeadline(ended, { clock, signal, what })
      const open = token && this.#links.get(agent)
      if (open) return open
      attempt = this.#attempts.get(agent)
    }
    attempt ??= this.#attempt(agent, options, isAsked)
    attempt.waiting += 1
    try {
      return await withDeadline(attempt.link, { clock, signal, what })
    } finally {
      attempt.waiting -= 1
      if (attempt.waiting === 0 && signal?.aborted === true) attempt.stop.abort(signal.reason)
    }
  }

  #attempt(agent: AgentId, options: LinkOptions, isAsked: boolean): Attempt {
    const stop = new AbortController()
    const link = this.#dialer.link(agent, { ...options, signal: stop.signal }, isAsked)
    const attempt = { link, stop, token: options.token, waiting: 0 }
    this.#attempts.set(agent, attempt)
    const forget = () => void this.#attempts.delete(agent)
    link.then(forget, forget)
    return attempt
  }
}
