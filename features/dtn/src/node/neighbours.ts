// The neighbours that a node has contact with: what is offered to them, and the notices in which
// both sides tell what they have.

import { err, ok, type Result } from '@myelin/base'
import { encodeBundle, payloadOf } from '../bundle/bundle.ts'
import { type Endpoint, nodeOf } from '../bundle/endpoint.ts'
import { summaryBundlesMax } from '../limits.ts'
import { bundleMark, decodeNotice, encodeNotice, noticeBundle } from '../routing/notice.ts'
import type { BundleTable } from './bundle-table.ts'
import type { Contact } from './contact.ts'
import type { ExaminedBundle } from './examination.ts'
import type { HeldBundle } from './held-bundle.ts'
import type { BundleNodeOptions } from './node-options.ts'
import type { BundleLink } from './ports.ts'
import type { Timestamps } from './timestamps.ts'

export class Neighbours {
  readonly contacts: Map<BundleLink, Contact> = new Map()
  readonly #options: Pick<BundleNodeOptions, 'node' | 'clock' | 'router'>
  readonly #table: Pick<BundleTable, 'ids'>
  readonly #timestamps: Timestamps

  constructor(options: BundleNodeOptions, table: BundleTable, timestamps: Timestamps) {
    this.#options = options
    this.#table = table
    this.#timestamps = timestamps
  }

  offer(held: HeldBundle): void {
    for (const contact of this.contacts.values()) contact.offer(held)
  }

  takeOver(): void {
    for (const contact of this.contacts.values()) contact.takeOver()
  }

  /** Other neighbours still get their copies over wide links, in case the best link fails. */
  isOutdone(held: HeldBundle, link: BundleLink): boolean {
    const destination = nodeOf(held.primary.destination)
    const isDirect = link.neighbour === destination
    if (!isDirect && link.narrow === undefined) return false
    const scoreOf = (one: BundleLink) => one.score?.(held.bytes) ?? 0
    for (const [other, contact] of this.contacts) {
      if (other === link || other.neighbour !== destination || !contact.mayCarry(held)) continue
      if (!isDirect || scoreOf(other) < scoreOf(link)) return true
    }
    return false
  }

  /** Tells a neighbour which bundles this node has and which nodes it can reach. */
  notify(link: BundleLink, destination: Endpoint): void {
    const { clock, router } = this.#options
    const marksMax = link.narrow?.summaryBundlesMax ?? summaryBundlesMax
    const marks = Array.from(this.#table.ids()).slice(-marksMax).map(bundleMark)
    const payload = encodeNotice(marks, router.tell(clock.monotonicMs()))
    const created = this.#timestamps.next()
    const notice = noticeBundle({
      source: nodeOf(this.#options.node),
      destination,
      created,
      payload,
    })
    link.send(encodeBundle(notice)).catch(() => {})
  }

  /** Notices are only accepted from the neighbour itself. */
  hear({ bundle }: ExaminedBundle, from: Endpoint): Result<'known', 'notice_refused'> {
    const notice = decodeNotice(payloadOf(bundle).data)
    if (!notice.ok || bundle.primary.source !== from) return err('notice_refused')
    const { router, clock } = this.#options
    router.learn(from, notice.value.predictabilities, clock.monotonicMs())
    for (const [link, contact] of this.contacts) {
      if (link.neighbour === from) contact.hear(notice.value)
    }
    return ok('known')
  }
}
