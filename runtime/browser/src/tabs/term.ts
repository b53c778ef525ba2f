// One tab's time as the holder of a home: it runs the agent, and serves the links of the other tabs.

import type { CloseOptions } from '@myelin/fabric'
import { holderGone } from '../errors.ts'
import type { Holder } from './holder.ts'
import type { Hub } from './hub.ts'
import type { HurriedClock } from './hurried-clock.ts'
import { lastCallsMs } from './limits.ts'
import { Link } from './link.ts'
import { offerOf, snapshotOf } from './offer.ts'
import type { Presence } from './presence.ts'

export interface TermParts {
  readonly hub: Hub
  readonly presence: Presence
  readonly clock: HurriedClock
}

export class Term {
  readonly #parts: TermParts
  /** Each link, with the function that sends its tab a snapshot. */
  readonly #links = new Map<Link, () => void>()

  constructor(parts: TermParts, own: Holder) {
    this.#parts = parts
    // These come before the watchers of any tab, which then find their snapshot renewed.
    const tellAll = (): void => {
      for (const tell of this.#links.values()) tell()
    }
    own.watch(tellAll)
    own.trust.watch(tellAll)
  }

  serve(id: string): void {
    const { hub, presence, clock } = this.#parts
    const link = new Link({ id, endError: holderGone(), pinged: clock.hurry })
    const holder = hub.holderUntil(link.ended)
    const offer = offerOf(holder, () => hub.whenMailIsBack([id]))
    this.#links.set(link, () => void link.greet(snapshotOf(holder)))
    link.ended.addEventListener('abort', () => this.#links.delete(link))
    void link.greet(snapshotOf(holder), offer)
    void presence.whenGone(id).then(() => clock.setTimer(lastCallsMs, () => link.end()))
  }

  /** Ends the links of frozen tabs, which would hold up what comes for all. */
  tick(): void {
    for (const [link, tell] of this.#links) if (link.tick()) tell()
  }

  endLinks(): void {
    for (const link of this.#links.keys()) link.end()
  }

  close(options: CloseOptions): Promise<void> {
    this.endLinks()
    return this.#parts.hub.close(options)
  }
}
