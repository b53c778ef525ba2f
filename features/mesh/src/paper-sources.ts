// Who is asked for the record or the certificate of an agent, and how a member answers.

import { type Clock, TokenBucket } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import type { Membership } from '@myelin/overlay'

export interface SourceParts {
  readonly membership: Pick<Membership, 'neighbours'>
  readonly clock: Clock
  readonly isBounded: boolean
  canCall(agent: AgentId): boolean
}

const askedMax = 4
/** Each such call is a lookup, and a member can invent authors. */
const authorCallRate = { burst: 32, perSecond: 1 } as const

export class PaperSources {
  readonly isBounded: boolean
  readonly #parts: SourceParts
  readonly #authorCalls: TokenBucket

  constructor(parts: SourceParts) {
    this.isBounded = parts.isBounded
    this.#parts = parts
    this.#authorCalls = new TokenBucket(authorCallRate, parts.clock.monotonicMs())
  }

  /**
   * The agent itself is asked first. In a large mesh, an author would get a call from every member, so
   * its papers take the path of its message.
   */
  *of(id: AgentId, forwarder?: AgentId): Generator<AgentId> {
    const { membership, canCall, clock } = this.#parts
    const others = membership.neighbours().filter((other) => other !== id)
    if (!this.isBounded || forwarder === undefined) {
      yield* (canCall(id) ? [id, ...others] : others).slice(0, askedMax)
      return
    }
    yield* [...new Set([forwarder, ...others])].slice(0, askedMax - 1)
    if (id !== forwarder && canCall(id) && this.#authorCalls.take(1, clock.monotonicMs())) yield id
  }
}
