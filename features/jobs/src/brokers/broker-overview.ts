// The queues of a broker with their workers, for `queues` and for monitors.

import { withDeadline } from '@myelin/base'
import type { JobState, QueueStatus } from '../backend.ts'
import { shownVersion } from '../job-versions.ts'
import type { QueueOperations } from '../keeper/queue-operations.ts'
import { tallyOf } from '../keeper/queue-tallies.ts'
import type { Overview, QueueLoad } from '../overview.ts'
import type { BrokerLink } from './broker-link.ts'
import type { BrokerRates } from './broker-rates.ts'
import { flaggedQueues } from './flags.ts'
import { courtesyMs, tickMs } from './limits.ts'
import type { WorkerRegistry } from './worker-registry.ts'

export class BrokerOverview {
  readonly #link: BrokerLink
  readonly #registry: WorkerRegistry
  readonly #rates: BrokerRates
  readonly #list: QueueOperations['list']
  #last: Overview | undefined
  #reading: Promise<void> | undefined
  #readMs = Number.NEGATIVE_INFINITY

  constructor(
    link: BrokerLink,
    { registry, rates }: { readonly registry: WorkerRegistry; readonly rates: BrokerRates },
    list: QueueOperations['list'],
  ) {
    this.#link = link
    this.#registry = registry
    this.#rates = rates
    this.#list = list
  }

  /** Undefined while the broker is away, so that no monitor acts on old figures. */
  get last(): Overview | undefined {
    return this.#link.trouble === undefined && !this.#link.isClosed ? this.#last : undefined
  }

  /** It never rejects. */
  async refresh(): Promise<void> {
    const { clock } = this.#link
    if (clock.monotonicMs() - this.#readMs < tickMs) return
    this.#reading ??= this.#read()
      .catch(() => undefined)
      .then((overview) => {
        this.#last = overview
        this.#readMs = clock.monotonicMs()
        this.#reading = undefined
      })
    await this.#reading
  }

  async queues(): Promise<readonly QueueStatus[]> {
    const all = await this.#link.use((broker) => broker.counts())
    return (await this.#served(all.keys())).map(({ queue, ...served }) => {
      const { oldestMs: _, ...counts } = all.get(queue) ?? { ...tallyOf([]), oldestMs: undefined }
      return { queue, ...counts, ...served }
    })
  }

  async #read(): Promise<Overview> {
    const link = this.#link
    const estimate = await link.use(async (broker) => await broker.estimate?.())
    const all = estimate ?? (await link.use((broker) => broker.counts()))
    const nowMs = link.clock.wallMs()
    const queues = (await this.#served(all.keys())).map((served): QueueLoad => {
      const { oldestMs = nowMs, ...counts } = all.get(served.queue) ?? {}
      const running = served.workers.reduce((sum, one) => sum + one.running, 0)
      const defaults = estimate === undefined ? tallyOf([]) : { waiting: 0, running }
      return {
        ...served,
        ...defaults,
        ...counts,
        oldestAgeMs: Math.max(0, Math.floor(nowMs - oldestMs)),
      }
    })
    const latest: Overview['latest'] = async (limit, among) => {
      if (estimate !== undefined) return []
      const listing = this.#list({
        limit,
        queue: among?.queue,
        state: among?.state,
        before: undefined,
      })
      return await withDeadline(listing, {
        clock: link.clock,
        timeoutMs: courtesyMs,
        what: 'the broker',
      }).catch(() => [])
    }
    return { title: link.broker.title, queues, latest }
  }

  /** These queues, and those that have a worker, a pause or a rate limit. */
  async #served(queues: Iterable<string>): Promise<readonly Omit<QueueStatus, JobState>[]> {
    const view = await this.#registry.view()
    const paused = flaggedQueues(view.flags, 'paused')
    const limited = flaggedQueues(view.flags, 'limited')
    const limits = await Promise.all(limited.map((queue) => this.#rates.get(queue)))
    const byQueue = Map.groupBy(await this.#registry.present(view, undefined), ({ queue }) => queue)
    return [...new Set([...queues, ...byQueue.keys(), ...paused, ...limited])]
      .sort()
      .map((queue) => ({
        queue,
        isPaused: paused.includes(queue),
        rateLimit: limits[limited.indexOf(queue)],
        workers: (byQueue.get(queue) ?? []).map(
          ({ agent, concurrency, running, standing, isDraining, version }) => {
            const isFailing = standing === 'failing'
            return {
              agent,
              concurrency,
              running,
              isFailing,
              isDraining,
              version: shownVersion(version),
            }
          },
        ),
      }))
  }
}
