// A node of the bundle network (RFC 9171 §5). It accepts bundles, stores them durably, forwards
// them when there is contact, passes those for itself to their handlers, and sends reports. Each
// bundle is processed once.

import {
  describeError,
  emptyBytes,
  err,
  type Logger,
  ok,
  type Result,
  silentLogger,
  type Timer,
} from '@myelin/base'
import { checkOptions, is, type OptionRules } from '@myelin/base/options'
import { decodeBundle, encodeBundle, payloadOf } from '../bundle/bundle.ts'
import { type Endpoint, isNode, nodeOf } from '../bundle/endpoint.ts'
import { bundleFlags } from '../bundle/primary-block.ts'
import { decodeStatusReport, type ReportEvent, type ReportReason } from '../bundle/status-report.ts'
import { DtnError, nodeError } from '../errors.ts'
import {
  bundleBytesMax,
  contactsMax,
  expiryCheckMs,
  refusedChecks,
  storeDefaults,
} from '../limits.ts'
import { noticeEndpoint } from '../routing/notice.ts'
import type { Share } from '../routing/router.ts'
import { BundleTable, type StoreLimits } from './bundle-table.ts'
import { Contact } from './contact.ts'
import { type BundleHandler, type CollectedBundle, Deliveries } from './delivery.ts'
import { examineBundle } from './examination.ts'
import { bundleIdOf, type HeldBundle, heldOf, wholeIdOf } from './held-bundle.ts'
import { Journal } from './journal.ts'
import { Neighbours } from './neighbours.ts'
import type { BundleNodeOptions } from './node-options.ts'
import { onwardBundles } from './onward.ts'
import { type OutgoingBundle, outgoingBundle } from './outgoing-bundle.ts'
import type { BundleId, BundleLink, LinkOutcome } from './ports.ts'
import { Reports } from './reports.ts'
import { restoreBundles } from './restore.ts'
import type { TakeFault } from './take-fault.ts'
import { Timestamps } from './timestamps.ts'

const bundleNodeRules: OptionRules<BundleNodeOptions> = {
  node: is.text,
  clock: is.object,
  random: is.object,
  logger: is.object,
  store: is.object,
  router: is.object,
  keys: is.callback,
  limits: is.object,
  hasClock: is.flag,
  reported: is.callback,
}

/** Sends, forwards and receives bundles. */
export class BundleNode implements AsyncDisposable {
  readonly node: Endpoint
  readonly #options: BundleNodeOptions
  readonly #limits: StoreLimits
  readonly #logger: Logger
  readonly #table: BundleTable
  readonly #journal: Journal
  readonly #deliveries: Deliveries
  readonly #reports: Reports
  readonly #timestamps: Timestamps
  readonly #neighbours: Neighbours
  readonly #counts = { received: 0, sent: 0, delivered: 0, refused: 0, expired: 0 }
  #sweep: Timer | undefined
  #sweeps = 0
  #closed: DtnError | undefined

  /** Continues with what the store contains. The caller closes the store after the node. */
  constructor(options: BundleNodeOptions) {
    checkOptions('BundleNode', options, bundleNodeRules)
    const { node, clock, logger = silentLogger, store } = options
    if (!isNode(node)) {
      throw new DtnError('DTN_NODE', `${node} is not the id of a node; write ${nodeOf(node)}`, {
        kind: 'usage',
      })
    }
    this.node = nodeOf(node)
    this.#options = options
    this.#logger = logger
    this.#limits = { ...storeDefaults, ...options.limits }
    this.#table = new BundleTable(this.#limits)
    this.#journal = new Journal({
      store,
      clock,
      stopped: ({ message: reason }) => logger.log('error', 'bundle-store-failed', { reason }),
      resumed: () => this.#resume(),
    })
    this.#reports = new Reports(clock)
    this.#timestamps = new Timestamps(options)
    this.#neighbours = new Neighbours(options, this.#table, this.#timestamps)
    this.#deliveries = new Deliveries({
      clock,
      logger,
      store,
      table: this.#table,
      keys: options.keys ?? (() => undefined),
      delivered: (held) => {
        this.#counts.delivered += 1
        this.#end(held, 'delivered')
      },
      undeliverable: (held, reason) => {
        const isSecurity = reason.startsWith('security')
        this.#end(held, 'deleted', isSecurity ? 'security_failed' : 'destination_unavailable')
      },
      reassembled: (parts, bytes) => void this.#reassemble(parts, bytes),
    })
    const lost = restoreBundles(this.#table, { ...options, ...this.#limits, logger })
    if (lost.length > 0) void this.#journal.change({ drop: lost }).catch(() => {})
    this.#scheduleSweep()
  }

  get counts(): Readonly<{
    [Name in 'received' | 'sent' | 'delivered' | 'refused' | 'expired']: number
  }> {
    return this.#counts
  }

  /** The number of stored bundles, and their bytes. */
  get usage(): Readonly<{ bundles: number; bytes: number }> {
    return this.#table.usage
  }

  /** The size of the largest bundle that fits into an empty store. */
  get bundleBytesMax(): number {
    const { bytesMax, neighbourShareMax } = this.#limits
    return Math.min(bundleBytesMax, Math.floor(bytesMax * neighbourShareMax))
  }

  /** Why the store accepts nothing at present. */
  get storeFailure(): Error | undefined {
    return this.#journal.stoppedBecause
  }

  get neighbours(): readonly Endpoint[] {
    return Array.from(this.#neighbours.contacts.keys(), ({ neighbour }) => neighbour)
  }

  /** Returns the stored bundles, the oldest first. */
  held(): Iterable<Readonly<HeldBundle>> {
    return this.#table.held()
  }

  read(id: BundleId): Uint8Array | undefined {
    return this.#table.get(id) && this.#options.store.read(id)
  }

  /**
   * Resolves with the id of the bundle when it is stored durably. Rejects with `DTN_NODE` if there
   * is no room.
   */
  async send(outgoing: OutgoingBundle): Promise<BundleId> {
    const make = () => outgoingBundle(outgoing, this.node, this.#timestamps.next())
    let bundle = make()
    // After a restart with a clock that was set back, a timestamp may have been used before.
    while (this.#table.knows(bundleIdOf(bundle), wholeIdOf(bundle.primary))) bundle = make()
    const taken = await this.#take(encodeBundle(bundle), this.node)
    if (taken.ok) return bundleIdOf(bundle)
    const reason = this.#journal.stoppedBecause?.message ?? taken.fault
    throw nodeError(`the bundle was not accepted: ${reason}`, 'recoverable')
  }

  /** Deletes stored bundles without a report. A store that fails gets the change later. */
  async discard(bundles: readonly Readonly<HeldBundle>[]): Promise<void> {
    await Promise.all(bundles.map((held) => this.#drop(held)))
  }

  /** Passes bundles for an endpoint of this node to the handler, including waiting ones. */
  serve(endpoint: Endpoint, handler: BundleHandler): Disposable {
    if (nodeOf(endpoint) !== this.node) {
      throw nodeError(`${endpoint} is not an endpoint of ${this.node}`, 'usage')
    }
    return this.#deliveries.serve(endpoint, handler)
  }

  /** Waits for the oldest bundle of an endpoint that has no handler. */
  collect(endpoint: Endpoint, signal?: AbortSignal): Promise<CollectedBundle> {
    return this.#deliveries.collect(endpoint, signal)
  }

  /**
   * Takes a bundle from a neighbour. Resolves when it is stored durably, or with the reason for a
   * refusal. `known` means that it was here before, so the neighbour need not keep it for this
   * node.
   */
  async take(
    bytes: Uint8Array,
    neighbour: Endpoint,
  ): Promise<Result<'stored' | 'known', TakeFault>> {
    this.#counts.received += 1
    const taken = await this.#take(bytes, neighbour)
    if (taken.ok) return taken
    this.#counts.refused += 1
    this.#logger.log('debug', 'bundle-refused', { neighbour, reason: taken.fault })
    return taken
  }

  /** Starts a contact with a neighbour, which lasts until the result is disposed. */
  attach(link: BundleLink): Disposable {
    if (this.#closed !== undefined) throw this.#closed
    if (this.#neighbours.contacts.size >= contactsMax) {
      throw nodeError(
        `there are ${contactsMax} contacts, which is the maximum; try again later`,
        'recoverable',
      )
    }
    const { clock, router } = this.#options
    router.met(link.neighbour, clock.monotonicMs())
    const contact = new Contact({
      clock,
      router,
      link,
      table: this.#table,
      isOurs: (endpoint) => nodeOf(endpoint) === this.node,
      isOutdone: (held) => this.#neighbours.isOutdone(held, link),
      pass: (held, share) => this.#pass(held, share, link),
      passed: (held, share, outcome) => this.#passed(held, share, outcome),
      lost: (held) => {
        this.#neighbours.offer(held)
        this.#neighbours.takeOver()
      },
    })
    this.#neighbours.contacts.set(link, contact)
    const endpoint = router.isTalkative ? noticeEndpoint(link.neighbour) : undefined
    contact.open(endpoint !== undefined)
    if (endpoint !== undefined) this.#neighbours.notify(link, endpoint)
    return {
      [Symbol.dispose]: () => {
        contact.close()
        this.#neighbours.contacts.delete(link)
        this.#neighbours.takeOver()
      },
    }
  }

  /** Ends all contacts. Resolves when everything that was accepted is durable. */
  async close(): Promise<void> {
    this.#closed ??= nodeError('the bundle node is closed', 'usage')
    this.#sweep?.cancel()
    for (const contact of this.#neighbours.contacts.values()) contact.close()
    this.#neighbours.contacts.clear()
    await this.#journal.close()
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  async #take(bytes: Uint8Array, from: Endpoint): Promise<Result<'stored' | 'known', TakeFault>> {
    const { clock, hasClock = true, router } = this.#options
    if (this.#closed !== undefined || this.#journal.isFull) return err('node_busy')
    const nowMs = clock.wallMs()
    const { lifetimeMsMax } = this.#limits
    const examined = examineBundle(bytes, nowMs, { lifetimeMsMax, hasClock })
    if (!examined.ok) return examined
    const { bundle, extensions, expiresMs } = examined.value
    const { primary } = bundle
    if (primary.destination === noticeEndpoint(this.node))
      return this.#neighbours.hear(examined.value, from)
    const id = bundleIdOf(bundle)
    if (this.#table.knows(id, wholeIdOf(primary))) {
      // The neighbour gives up its copy, so the bundle or the whole of this fragment has to be durable.
      await (this.#table.get(id) ?? this.#table.get(wholeIdOf(primary)))?.stored
      return ok('known')
    }
    const room = this.#table.roomFault(from, bytes.length)
    if (room !== undefined) return err(room)
    const copies = extensions.copies ?? (from === this.node ? router.copies : 1)
    const rest = { id, bytes: bytes.length, arrivedMs: nowMs, expiresMs, from, copies }
    const held = heldOf(bundle, rest)
    if (this.#table.isCrowded(held)) return err('fragment_count')
    await this.#keep(held, examined.value.bytes)
    if (from !== this.node) this.#report(held, 'received')
    return ok('stored')
  }

  /** If this rejects, the bundle was not stored and may come again. */
  async #keep(held: HeldBundle, bytes: Uint8Array): Promise<void> {
    const { id, arrivedMs, copies, from } = held
    this.#table.add(held)
    held.isBusy = true
    held.stored = this.#journal.change({ keep: [{ id, bytes, arrivedMs, copies, from }] })
    try {
      await held.stored
    } catch (error) {
      this.#table.remove(held)
      throw error
    }
    held.stored = undefined
    held.isBusy = false
    // The fragments are not needed any more.
    for (const fragment of this.#table.fragmentsOf(id)) void this.#drop(fragment)
    this.#dispatch(held)
  }

  #dispatch(held: HeldBundle): void {
    const { destination, flags } = held.primary
    if (nodeOf(destination) !== this.node) this.#neighbours.offer(held)
    else if ((flags & bundleFlags.administrative) !== 0) this.#readReport(held)
    else this.#deliveries.take(held)
  }

  async #pass(held: HeldBundle, share: Share, link: BundleLink): Promise<LinkOutcome | undefined> {
    const { clock, store } = this.#options
    const parts = onwardBundles(held, store.read(held.id), {
      node: this.node,
      nowMs: clock.wallMs(),
      copies: share.give,
      bundleBytesMax: link.bundleBytesMax,
    })
    if (typeof parts === 'string') {
      this.#end(held, 'deleted', parts)
      return undefined
    }
    let outcome: LinkOutcome = 'taken'
    for (const part of parts) {
      const one = await link.send(encodeBundle(part))
      if (one !== 'taken') outcome = one
      if (one === 'refused') break
    }
    this.#counts.sent += 1
    return outcome
  }

  #passed(held: HeldBundle, { keep }: Share, outcome: LinkOutcome): void {
    if (this.#table.get(held.id) !== held) return
    if (outcome === 'refused') {
      this.#neighbours.offer(held)
      return
    }
    // If no one confirms the arrival, the copy is kept for the next contact.
    if (keep === 0 && outcome === 'taken') {
      this.#end(held, 'forwarded')
      return
    }
    held.copies = Math.max(1, keep)
    void this.#journal.change({ copies: [{ id: held.id, copies: held.copies }] }).catch(() => {})
    this.#report(held, 'forwarded')
  }

  /** Deletes the bundle and remembers its id. */
  #end(held: HeldBundle, event: ReportEvent, reason?: ReportReason): void {
    if (this.#table.get(held.id) !== held) return
    void this.#drop(held)
    this.#report(held, event, reason)
  }

  #drop(held: HeldBundle): Promise<void> {
    const forget = this.#table.drop(held)
    const drop = [{ id: held.id, untilMs: held.expiresMs }]
    return this.#journal.change({ drop, forget }).catch(() => {})
  }

  #report(held: HeldBundle, event: ReportEvent, reason?: ReportReason): void {
    const report = this.#reports.of(held, event, reason)
    if (report === undefined || this.#closed !== undefined) return
    const flags = bundleFlags.administrative
    const lifetimeMs = Math.max(1, held.expiresMs - held.arrivedMs)
    this.send({ destination: report.to, payload: report.payload, lifetimeMs, flags }).catch(
      (error) => {
        this.#logger.log('debug', 'status-report-lost', { reason: describeError(error) })
      },
    )
  }

  #readReport(held: HeldBundle): void {
    const decoded = decodeBundle(this.#options.store.read(held.id) ?? emptyBytes)
    const report = decoded.ok ? decodeStatusReport(payloadOf(decoded.value).data) : decoded
    this.#end(held, 'delivered')
    if (report.ok) this.#options.reported?.(report.value)
    else this.#logger.log('debug', 'status-report-refused', { reason: report.fault })
  }

  async #reassemble(parts: readonly HeldBundle[], bytes: Uint8Array): Promise<void> {
    const [first] = parts
    const decoded = decodeBundle(bytes)
    if (first === undefined || !decoded.ok) return
    const { arrivedMs, expiresMs, from, copies } = first
    const id = bundleIdOf(decoded.value)
    const rest = { id, bytes: bytes.length, arrivedMs, expiresMs, from, copies }
    for (const part of parts) part.isBusy = true
    try {
      // The whole bundle may have arrived in another way in the meantime.
      if (!this.#table.knows(id, id)) await this.#keep(heldOf(decoded.value, rest), bytes)
      else await this.#table.get(id)?.stored
      for (const part of parts) void this.#drop(part)
    } catch {
      // They are reassembled when the store works again.
      for (const part of parts) part.isBusy = false
    }
  }

  /** The store works again, so bundles for this node that could not be reassembled are retried. */
  #resume(): void {
    this.#logger.log('info', 'bundle-store-resumed')
    for (const held of [...this.#table.held()])
      if (held.primary.fragment !== undefined && nodeOf(held.primary.destination) === this.node)
        this.#deliveries.take(held)
  }

  #scheduleSweep(): void {
    this.#sweep = this.#options.clock.setTimer(expiryCheckMs, () => {
      const nowMs = this.#options.clock.wallMs()
      for (const held of this.#table.held()) {
        if (held.expiresMs > nowMs || held.isBusy) continue
        this.#counts.expired += 1
        this.#end(held, 'deleted', 'lifetime_expired')
      }
      this.#sweeps += 1
      if (this.#sweeps % refusedChecks === 0)
        for (const contact of this.#neighbours.contacts.values()) contact.offerAgain()
      const forget = this.#table.forgetExpired(nowMs)
      if (forget.length > 0) void this.#journal.change({ forget }).catch(() => {})
      this.#scheduleSweep()
    })
  }
}
