// Refuses a second running agent with the key of a peer, as after a machine was cloned with its home.
// Each would get only some of the messages. A restart is no such case: the session of the earlier run
// answers no ping (spec/session-protocol.md §3.8).

import { type Clock, type Logger, redactAddresses } from '@myelin/base'
import type { Fabric } from '@myelin/fabric'
import type { FeatureHealth } from '@myelin/feature'
import type { Session } from '@myelin/session'

const code = 'SESSION_KEY_IN_USE'
/** After a ping without an answer for so long, the first run may be gone. */
const pingMs = 5000
/** How long health reports a refusal. */
const reportedMs = 300_000

interface Parts {
  readonly fabric: Fabric
  readonly clock: Clock
  readonly logger: Logger
}

export class SecondRuns {
  readonly #parts: Parts
  /** The run that was refused in favour of a session. */
  readonly #refused = new WeakMap<Session, string>()
  /** Both ends learn of a refusal by the same event. */
  readonly #expelled = new Set<string>()
  #last: { readonly atMs: number; readonly line: FeatureHealth } | undefined

  constructor(parts: Parts) {
    this.#parts = parts
    const { fabric } = parts
    const { releases } = fabric.internals.parts.environment
    if (releases === undefined) return
    releases.onRun = (named, agent) => {
      const run = releases.runOf(named) as string
      const isOther = (one: Session): boolean => one.isOpen && (releases.runOf(one) ?? run) !== run
      const first = fabric.sessionsWith(agent).find(isOther)
      if (first !== undefined) this.#choose(first, named as Session, run)
    }
    fabric.watchPeers((event) => {
      if (
        event.kind === 'disconnected' &&
        event.code === code &&
        !this.#expelled.delete(event.agent)
      )
        this.#report(`${event.agent} refuses this agent, because another running one has its key`)
    })
  }

  health(): readonly FeatureHealth[] {
    const last = this.#last
    return last && this.#parts.clock.monotonicMs() - last.atMs < reportedMs ? [last.line] : []
  }

  #choose(first: Session, second: Session, run: string): void {
    const refuse = (): void => {
      if (!second.isOpen || !first.isOpen) return
      const from = redactAddresses(second.remoteAddress)
      this.#expelled.add(first.peer.agent)
      second.expel(code)
      this.#report(
        `a second running agent at ${from} has the key of ${first.peer.agent}, and is refused`,
      )
    }
    if (this.#refused.get(first) === run) refuse()
    const timer = this.#parts.clock.setTimer(pingMs, () => this.#refused.delete(first))
    first
      .ping()
      .then(() => {
        this.#refused.set(first, run)
        refuse()
      })
      .catch(() => {})
      .finally(() => timer.cancel())
  }

  /** Not a fault: that would let one peer, or a short overlap in a deploy, make the agent unready. */
  #report(says: string): void {
    const { clock, logger } = this.#parts
    const hint =
      'stop one of them; on a machine that was cloned, move the home away and run: myelin init'
    if (this.health().length === 0) logger.log('error', 'key-in-use', { reason: says, hint })
    const line = { about: 'peers', check: 'one-key', state: 'warning', says, mend: hint } as const
    this.#last = { atMs: clock.monotonicMs(), line }
  }
}
