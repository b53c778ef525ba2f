// One contact with a neighbour. Both sides announce what they have, and then each bundle that the
// routing strategy selects is sent. If a bundle moves, this node keeps it until the neighbour has
// stored it, which is called custody.

import type { Clock, Timer } from '@myelin/base'
import { type Endpoint, nodeOf } from '../bundle/endpoint.ts'
import { bundlesInFlightMax, bytesInFlightMax, noticeWaitMs } from '../limits.ts'
import { bundleMark, type Notice } from '../routing/notice.ts'
import type { Router, Share } from '../routing/router.ts'
import type { BundleTable } from './bundle-table.ts'
import { type HeldBundle, routedOf } from './held-bundle.ts'
import type { BundleId, BundleLink, LinkOutcome } from './ports.ts'

export interface ContactParts {
  readonly clock: Clock
  readonly router: Router
  readonly table: BundleTable
  readonly link: BundleLink
  readonly isOurs: (endpoint: Endpoint) => boolean
  /** Whether the bundle is left to another contact, which leads to its destination. */
  readonly isOutdone: (bundle: HeldBundle) => boolean
  /**
   * Sends the bundle in the form for the next node. Resolves with undefined if it ends here.
   * Rejects if the contact has ended.
   */
  readonly pass: (bundle: HeldBundle, share: Share) => Promise<LinkOutcome | undefined>
  /** Called when the neighbour has the bundle, or the outcome is unknown. */
  readonly passed: (bundle: HeldBundle, share: Share, outcome: LinkOutcome) => void
  /**
   * Called when the contact has ended before the neighbour had the bundle, which may then take
   * another way.
   */
  readonly lost: (bundle: HeldBundle) => void
}

const moved: Share = { give: 1, keep: 0 }

export class Contact {
  readonly link: BundleLink
  readonly #parts: ContactParts
  #queue: BundleId[] = []
  /** The position in the queue. Everything before it was examined. */
  #next = 0
  #inFlight = 0
  #bytesInFlight = 0
  #theirs: ReadonlySet<string> = new Set()
  /** Bundles that were sent with an unknown outcome. They are not sent again in this contact. */
  readonly #unsure = new Set<HeldBundle>()
  readonly #refused = new Set<HeldBundle>()
  /** Whether a bundle was left to another contact since all were last examined. */
  #hasYielded = false
  #waiting: Timer | undefined
  #hasHeard = false
  #isOpen = true

  constructor(parts: ContactParts) {
    this.#parts = parts
    this.link = parts.link
  }

  /** Starts sending. Some strategies first wait for the neighbour's notice for a short time. */
  open(awaitsNotice: boolean): void {
    if (!awaitsNotice) this.#start()
    else this.#waiting = this.#parts.clock.setTimer(noticeWaitMs, () => this.#start())
  }

  /**
   * Only one notice counts for each contact, because each requires examining all stored bundles.
   */
  hear(notice: Notice): void {
    if (this.#hasHeard || !this.#isOpen) return
    this.#hasHeard = true
    this.#theirs = notice.summary
    this.#start()
  }

  /** Call this when a bundle has arrived, or may be sent now. */
  offer(bundle: HeldBundle): void {
    if (this.#waiting !== undefined || !this.#isOpen) return
    this.#queue.push(bundle.id)
    this.#pump()
  }

  /** Call this when the neighbour may have room again for what it has refused. */
  offerAgain(): void {
    const refused = [...this.#refused]
    this.#refused.clear()
    for (const bundle of refused) {
      this.#unsure.delete(bundle)
      bundle.passed.delete(this.link.neighbour)
      this.offer(bundle)
    }
  }

  /** Call this when another contact has ended, to which this one may have left bundles. */
  takeOver(): void {
    if (this.#hasYielded && this.#isOpen) this.#start()
  }

  /** Whether the link takes bundles of this size, and has not failed with this one. */
  mayCarry(bundle: HeldBundle): boolean {
    const { wholeBytesMax = bundle.bytes } = this.link.narrow ?? {}
    return this.#isOpen && bundle.bytes <= wholeBytesMax && !this.#refused.has(bundle)
  }

  close(): void {
    this.#isOpen = false
    this.#waiting?.cancel()
    this.#waiting = undefined
    this.#queue = []
    for (const bundle of this.#unsure) bundle.passed.delete(this.link.neighbour)
    this.#unsure.clear()
  }

  #start(): void {
    this.#waiting?.cancel()
    this.#waiting = undefined
    this.#queue = Array.from(this.#parts.table.held(), ({ id }) => id)
    this.#next = 0
    this.#hasYielded = false
    this.#pump()
  }

  #pump(): void {
    const inFlightMax = this.link.narrow === undefined ? bundlesInFlightMax : 1
    while (this.#isOpen && this.#next < this.#queue.length) {
      if (this.#inFlight >= inFlightMax || this.#bytesInFlight >= bytesInFlightMax) return
      const bundle = this.#parts.table.get(this.#queue[this.#next] as BundleId)
      this.#next += 1
      const share = bundle && this.#shareOf(bundle)
      if (bundle !== undefined && share !== undefined) void this.#pass(bundle, share)
    }
    if (this.#next > 0 && this.#next === this.#queue.length) {
      this.#queue = []
      this.#next = 0
    }
  }

  #shareOf(bundle: HeldBundle): Share | undefined {
    const { router, clock, isOurs } = this.#parts
    const { neighbour } = this.link
    const { destination } = bundle.primary
    if (bundle.isBusy || bundle.passed.has(neighbour) || isOurs(destination)) return undefined
    // The bundle came from this neighbour, so it is only sent back if that is its destination.
    if (bundle.from === neighbour && nodeOf(destination) !== neighbour) return undefined
    if (this.#theirs.size > 0 && this.#theirs.has(bundleMark(bundle.id))) {
      // The neighbour is the destination and has the bundle, so this copy is not needed any more.
      if (nodeOf(destination) === neighbour) this.#parts.passed(bundle, moved, 'taken')
      return undefined
    }
    if (!this.mayCarry(bundle)) return undefined
    if (this.#parts.isOutdone(bundle)) {
      this.#hasYielded = true
      return undefined
    }
    return router.share(routedOf(bundle), neighbour, clock.monotonicMs())
  }

  async #pass(bundle: HeldBundle, share: Share): Promise<void> {
    const copies = bundle.copies
    this.#inFlight += 1
    this.#bytesInFlight += bundle.bytes
    // A bundle that is being sent is not given to another neighbour.
    bundle.passed.add(this.link.neighbour)
    bundle.copies = share.keep
    bundle.isBusy = share.keep === 0
    try {
      const outcome = await this.#parts.pass(bundle, share)
      if (outcome === 'refused') bundle.copies = copies
      if (outcome !== 'taken') this.#unsure.add(bundle)
      if (outcome === 'refused') this.#refused.add(bundle)
      bundle.isBusy = false
      if (outcome !== undefined) this.#parts.passed(bundle, share, outcome)
    } catch {
      bundle.passed.delete(this.link.neighbour)
      bundle.copies = copies
      bundle.isBusy = false
      this.close()
      this.#parts.lost(bundle)
    } finally {
      this.#inFlight -= 1
      this.#bytesInFlight -= bundle.bytes
      this.#pump()
    }
  }
}
