// Pings the sessions that a page shows. A quiet session may otherwise know only the round trip of its handshake,
// which includes the work of both sides, and learns late that its peer has gone. It has no timer, so it does nothing while no page is open.

import type { Clock } from '@myelin/base'
import type { Session } from '@myelin/session'

const pauseMs = 60_000
/** A session in which nothing has arrived for this long is pinged sooner, unless pings are costly on its path. */
const quietMs = 5000
/** More pings at once would measure each other. */
const pingsPerLookMax = 10

export class TripProbes {
  readonly #clock: Clock
  readonly #pingedMs = new WeakMap<Session, number>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** The answers reach the statistics of the sessions, where a later look finds them. */
  refresh(shown: readonly { readonly session: Session | undefined }[]): void {
    const nowMs = this.#clock.monotonicMs()
    const isQuiet = ({ isPadded, unansweredMs, receivedMs }: Session) =>
      !isPadded && unansweredMs === 0 && nowMs - receivedMs > quietMs
    const waitedMs = (session: Session): number =>
      nowMs - (this.#pingedMs.get(session) ?? -pauseMs - 1)
    const isDue = (session: Session) => waitedMs(session) > pauseMs || isQuiet(session)
    const open = shown.flatMap(({ session }) => (session?.isOpen ? session : []))
    const due = open.filter(isDue).sort((one, other) => waitedMs(other) - waitedMs(one))
    for (const session of due.slice(0, pingsPerLookMax)) {
      this.#pingedMs.set(session, nowMs)
      session.ping().catch(() => {})
    }
  }
}
