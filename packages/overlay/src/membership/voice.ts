// Sends the messages of a member: answers at once, news to a few neighbours from time to time.
// Every message also contains as many claims as fit.

import type { Clock, Random, Timer } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { fraction, someOf } from '../choice.ts'
import type { Claim } from './claims.ts'
import { claimBytesInMessageMax } from './limits.ts'
import type { Entry, MemberTable } from './member-table.ts'
import { encodeMessage, type MessageKind } from './message.ts'
import type { MembershipOptions } from './ports.ts'
import { Rumours } from './rumours.ts'

export interface VoiceParts {
  readonly clock: Clock
  readonly random: Random
  readonly options: Required<MembershipOptions>
  readonly table: MemberTable
  neighbours(): readonly Entry[]
  /** Whether a claim is still current. */
  isCurrent(claim: Claim): boolean
  send(to: AgentId, message: Uint8Array): void
}

export interface Saying {
  readonly number?: number
  readonly body?: Uint8Array | undefined
  /** Sent instead of news. */
  readonly claims?: readonly Claim[]
  /** Sent in addition, because the receiver lacks them. */
  readonly missed?: readonly Claim[]
}

export class Voice {
  readonly #parts: VoiceParts
  readonly #rumours: Rumours
  #timer: Timer | undefined

  constructor(parts: VoiceParts) {
    this.#parts = parts
    this.#rumours = new Rumours(parts.isCurrent)
  }

  say(
    to: AgentId,
    kind: MessageKind,
    { number = 0, body, claims, missed = [] }: Saying = {},
  ): void {
    const { table, send } = this.#parts
    // An accused member hears the accusation first, from every member that talks to it (Lifeguard
    // §IV.C).
    const [accusation] = table.get(to)?.accusations?.values() ?? []
    const news = claims ?? this.#rumours.take(claimBytesInMessageMax, 1, this.#timesMax())
    const all = [...new Set([...(accusation ? [accusation] : []), ...missed, ...news])]
    send(to, encodeMessage(kind, { number, claims: all, ...(body && { body }) }))
  }

  /** Passes a claim on to the mesh. */
  spread(claim: Claim): void {
    this.#rumours.add(claim)
    this.wake()
  }

  /** Call this when a member has joined. News waits without a timer while this agent is alone. */
  wake(): void {
    const { clock, random, options } = this.#parts
    if (this.#rumours.size === 0) return
    this.#timer ??= clock.setTimer(fraction(random) * options.newsMs, () => this.#tellNews())
  }

  /** Tells all neighbours now, because there may be no later opportunity. */
  shout(claim: Claim): void {
    for (const { presence } of this.#parts.neighbours())
      this.say(presence.agent, 'news', { claims: [claim] })
  }

  close(): void {
    this.#timer?.cancel()
  }

  #tellNews(): void {
    const { clock, random, options, table, send } = this.#parts
    const listeners = someOf(this.#parts.neighbours(), options.newsListeners, random)
    const claims =
      listeners.length === 0
        ? []
        : this.#rumours.take(claimBytesInMessageMax, listeners.length, this.#timesMax())
    if (claims.length > 0) {
      const message = encodeMessage('news', { claims })
      for (const { presence } of listeners) send(presence.agent, message)
    }
    const isDone = this.#rumours.size === 0 || table.living === 0
    this.#timer = isDone ? undefined : clock.setTimer(options.newsMs, () => this.#tellNews())
  }

  #timesMax(): number {
    const { options, table } = this.#parts
    return options.newsFactor * Math.ceil(Math.log10(table.living + 2))
  }
}
