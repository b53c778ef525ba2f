// Delivers bundles at their destination: it decrypts and verifies them, reassembles fragments and
// calls the handler of their endpoint. A bundle is kept until its handler has finished, so after a
// crash the handler may get it again.

import { backoffBoundMs, type Clock, type Logger } from '@myelin/base'
import { exceptionFields } from '@myelin/base/exceptions'
import { removeConfidentiality } from '../bpsec/confidentiality.ts'
import { checkIntegrity } from '../bpsec/integrity.ts'
import type { SecurityKeys } from '../bpsec/security-block.ts'
import { type Bundle, decodeBundle, encodeBundle, payloadOf } from '../bundle/bundle.ts'
import { type Endpoint, plainEndpoint } from '../bundle/endpoint.ts'
import { reassembleBundle } from '../bundle/fragment.ts'
import { deliveriesMax, deliveryAttemptsMax, deliveryRetryMs } from '../limits.ts'
import type { BundleTable } from './bundle-table.ts'
import { type HeldBundle, rangeOf } from './held-bundle.ts'
import type { BundleStore } from './ports.ts'

/** A delivered bundle. */
export interface Delivery {
  readonly id: string
  readonly source: Endpoint
  readonly destination: Endpoint
  readonly payload: Uint8Array
  /** The node whose key proves the payload; undefined if there is no integrity block. */
  readonly provedBy: Endpoint | undefined
  readonly bundle: Bundle
}

/**
 * The bundle is done when the handler returns or resolves. If it throws or rejects, the bundle is
 * delivered again later.
 */
export type BundleHandler = (delivery: Delivery) => unknown

export interface DeliveryParts {
  readonly clock: Clock
  readonly logger: Logger
  readonly store: BundleStore
  readonly table: BundleTable
  readonly keys: SecurityKeys
  /** Called when a handler has finished with it. */
  delivered(held: HeldBundle): void
  /** Called when it can never be delivered. */
  undeliverable(held: HeldBundle, reason: string): void
  /** Called when fragments were reassembled. */
  reassembled(parts: readonly HeldBundle[], bytes: Uint8Array): void
}

/** A bundle that was collected. It is kept until you call `done`, and comes again after a crash. */
export interface CollectedBundle {
  readonly delivery: Delivery
  done(): void
}

interface Collector {
  readonly endpoint: Endpoint
  readonly give: (bundle: CollectedBundle) => void
}

export class Deliveries {
  readonly #parts: DeliveryParts
  readonly #handlers = new Map<Endpoint, BundleHandler>()
  readonly #attempts = new Map<string, number>()
  readonly #collectors = new Set<Collector>()
  #running = 0
  #waiting: HeldBundle[] = []

  constructor(parts: DeliveryParts) {
    this.#parts = parts
  }

  has(endpoint: Endpoint): boolean {
    return this.#handlers.has(plainEndpoint(endpoint))
  }

  serve(served: Endpoint, handler: BundleHandler): Disposable {
    const endpoint = plainEndpoint(served)
    this.#handlers.set(endpoint, handler)
    for (const held of this.#parts.table.held()) {
      if (plainEndpoint(held.primary.destination) === endpoint) this.take(held)
    }
    return { [Symbol.dispose]: () => void this.#handlers.delete(endpoint) }
  }

  /**
   * Resolves with the oldest bundle of an endpoint without a handler. Waits for one until `signal`
   * aborts.
   */
  async collect(wanted: Endpoint, signal?: AbortSignal): Promise<CollectedBundle> {
    const endpoint = plainEndpoint(wanted)
    signal?.throwIfAborted()
    const { promise, resolve, reject } = Promise.withResolvers<CollectedBundle>()
    const collector = { endpoint, give: resolve }
    const stop = () => reject(signal?.reason)
    this.#collectors.add(collector)
    signal?.addEventListener('abort', stop)
    try {
      for (const held of this.#parts.table.held()) {
        if (plainEndpoint(held.primary.destination) === endpoint && !held.isBusy) this.take(held)
      }
      return await promise
    } finally {
      this.#collectors.delete(collector)
      signal?.removeEventListener('abort', stop)
    }
  }

  /**
   * Takes a stored bundle for this node. Without a handler, it waits for one or for a call of
   * `collect`.
   */
  take(held: HeldBundle): void {
    if (held.primary.fragment !== undefined) this.#collect(held)
    else if (!this.has(held.primary.destination)) this.#give(held)
    else if (!held.isBusy) {
      held.isBusy = true
      this.#waiting.push(held)
      this.#pump()
    }
  }

  #give(held: HeldBundle): void {
    const destination = plainEndpoint(held.primary.destination)
    const collector = [...this.#collectors].find(({ endpoint }) => endpoint === destination)
    if (collector === undefined || held.isBusy) return
    const delivery = this.#open(held)
    if (typeof delivery === 'string') {
      this.#parts.undeliverable(held, delivery)
      return
    }
    held.isBusy = true
    this.#collectors.delete(collector)
    collector.give({ delivery, done: () => this.#parts.delivered(held) })
  }

  #pump(): void {
    while (this.#running < deliveriesMax) {
      const held = this.#waiting.shift()
      if (held === undefined) return
      this.#running += 1
      void this.#deliver(held).finally(() => {
        this.#running -= 1
        this.#pump()
      })
    }
  }

  async #deliver(held: HeldBundle): Promise<void> {
    const { delivered, undeliverable, logger } = this.#parts
    const handler = this.#handlers.get(plainEndpoint(held.primary.destination))
    const delivery = this.#open(held)
    if (typeof delivery === 'string') {
      logger.log('warn', 'bundle-refused', { id: held.id, reason: delivery })
      undeliverable(held, delivery)
      return
    }
    try {
      if (handler === undefined) throw new Error('the endpoint has no handler any more')
      await handler(delivery)
      this.#attempts.delete(held.id)
      delivered(held)
    } catch (error) {
      this.#retry(held, error)
    }
  }

  #retry(held: HeldBundle, error: unknown): void {
    const { clock, logger, undeliverable } = this.#parts
    const attempts = (this.#attempts.get(held.id) ?? 0) + 1
    const fields = { id: held.id, attempts, ...exceptionFields(error) }
    logger.log('warn', 'bundle-handler-failed', fields)
    if (attempts >= deliveryAttemptsMax) {
      this.#attempts.delete(held.id)
      undeliverable(held, 'handler_failed')
      return
    }
    this.#attempts.set(held.id, attempts)
    clock.setTimer(backoffBoundMs(attempts, { firstMs: deliveryRetryMs, maxMs: Infinity }), () => {
      held.isBusy = false
      if (this.#parts.table.get(held.id) === held) this.take(held)
    })
  }

  /** Decrypts and verifies a bundle. Returns a fault if its blocks are not valid. */
  #open(held: HeldBundle): Delivery | string {
    const { store, keys } = this.#parts
    const bytes = store.read(held.id)
    const decoded = bytes && decodeBundle(bytes)
    if (!decoded?.ok) return decoded?.fault ?? 'bundle_lost'
    const opened = removeConfidentiality(decoded.value, keys)
    if (!opened.ok) return opened.fault
    const proved = checkIntegrity(opened.value, keys)
    if (!proved.ok) return proved.fault
    const { source, destination } = held.primary
    const payload = payloadOf(opened.value)
    const provedBy = proved.value.get(payload.number)
    return {
      id: held.id,
      source,
      destination,
      payload: payload.data,
      provedBy,
      bundle: opened.value,
    }
  }

  /** Reassembles fragments when there is no gap between them. */
  #collect(held: HeldBundle): void {
    const { table, store, logger, reassembled, undeliverable } = this.#parts
    // A fragment that is not durable yet will come here again when it is.
    const parts = table.siblings(held).filter(({ isBusy }) => !isBusy)
    const arrived = parts.reduce((sum, { payloadBytes }) => sum + payloadBytes, 0)
    if (arrived < rangeOf(held).totalBytes) return
    const siblings = parts.toSorted((a, b) => rangeOf(a).offset - rangeOf(b).offset)
    let end = 0
    for (const sibling of siblings) {
      const range = rangeOf(sibling)
      if (range.offset > end) return
      end = Math.max(end, range.end)
    }
    if (end < rangeOf(held).totalBytes) return
    const bundles = siblings.flatMap(({ id }) => {
      const decoded = decodeBundle(store.read(id) ?? new Uint8Array(0))
      return decoded.ok ? [decoded.value] : []
    })
    const whole = reassembleBundle(bundles)
    if (whole.ok) {
      reassembled(siblings, encodeBundle(whole.value))
      return
    }
    logger.log('warn', 'bundle-refused', { id: held.id, reason: whole.fault })
    for (const sibling of siblings) undeliverable(sibling, whole.fault)
  }
}
