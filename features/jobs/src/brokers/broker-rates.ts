// The rate limits of queues in a broker. A worker adds its starts to the window before it begins them.
// A flag says which queues have a limit, so that the others cost no further call.

import type { RateLimit } from '../backend.ts'
import { jobError } from '../errors.ts'
import { rateSlices } from '../limits.ts'
import { allowance, type RateWindow, renewalMs, StartSpacing, withStarts } from '../rate-window.ts'
import { listOf, record, whole } from '../rpc/fields.ts'
import { rateLimitField } from '../rpc/records.ts'
import type { BrokerLink } from './broker-link.ts'
import { limitFlag } from './flags.ts'
import { Registers } from './registers.ts'
import { canReplay, type WorkerRegistry } from './worker-registry.ts'

const windowField = record<RateWindow>({
  limit: rateLimitField,
  slices: listOf(record({ atMs: whole(), count: whole() }), 2 * rateSlices),
})

export class BrokerRates {
  readonly #link: BrokerLink
  readonly #registry: WorkerRegistry
  readonly #spacing = new StartSpacing()
  readonly #windows: Registers<RateWindow>

  constructor(link: BrokerLink, registry: WorkerRegistry) {
    this.#link = link
    this.#registry = registry
    this.#windows = new Registers(link, 'rate limit', windowField)
  }

  async get(queue: string): Promise<RateLimit | undefined> {
    return (await this.#windows.get(queue))?.limit
  }

  async set(queue: string, limit: RateLimit | undefined): Promise<void> {
    const registry = this.#registry
    const old = (await registry.present(await registry.view(), queue)).find(
      ({ name }) => !canReplay(name),
    )
    if (limit !== undefined && old !== undefined)
      throw jobError(
        'JOB_CONFLICT',
        `the worker ${old.agent} knows no rate limits; upgrade it to 0.4.0 or later`,
      )
    await this.#windows.change(queue, (known) => limit && { limit, slices: known?.slices ?? [] })
    // Another agent may set or remove the limit between these writes, so the last one checks.
    for (let isSet = limit !== undefined; ; isSet = !isSet) {
      await registry.setFlag(limitFlag(queue), isSet)
      if (((await this.get(queue)) !== undefined) === isSet) return
    }
  }

  /** How many runs may start now, and in how many ms that rises. */
  async look(queue: string): Promise<{ readonly count: number; readonly againMs: number }> {
    const window =
      this.#registry.last.flags.has(limitFlag(queue)) && (await this.#windows.get(queue))
    if (!window) return { count: Infinity, againMs: 0 }
    const nowMs = this.#link.clock.wallMs()
    return { count: allowance(window, nowMs), againMs: renewalMs(window, nowMs) }
  }

  /** As `StepServices.takeStart`. */
  async takeStart(queue: string): Promise<number | undefined> {
    const { clock } = this.#link
    let isTaken = false
    const after = await this.#windows.change(queue, (window) => {
      isTaken = window !== undefined && allowance(window, clock.wallMs()) > 0
      return window && isTaken ? withStarts(window, 1, clock.wallMs()) : window
    })
    return after && (isTaken ? 0 : Math.max(1, this.#spacing.waitMs(queue, after, clock.wallMs())))
  }

  /** Resolves with how many of these starts the worker may make. */
  async take(queue: string, wanted: number): Promise<number> {
    if (wanted === 0 || !(await this.#registry.current()).flags.has(limitFlag(queue))) return wanted
    let granted = wanted
    await this.#windows.change(queue, (window) => {
      const nowMs = this.#link.clock.wallMs()
      granted = Math.min(wanted, window ? allowance(window, nowMs) : wanted)
      return window && granted > 0 ? withStarts(window, granted, nowMs) : window
    })
    return granted
  }
}
