// The means of what the workers measure. Workers choose the names and the values, and each round goes into the
// checkpoint, so both are bounded.

import type { AgentId } from '@myelin/identity'
import { metricValueMax, trainingMetricsMax, workerMetricsMax } from '../limits.ts'
import type { SiteFigures } from './model-events.ts'

/** Averages the measurements of one round after the other. */
export class MetricMeans {
  readonly #names = new Set<string>()
  /** How many of the names each worker was the first to use. */
  readonly #added = new Map<AgentId, number>()
  readonly #sums = new Map<string, { readonly sum: number; readonly examples: number }>()
  #sites = new Map<AgentId, Pick<SiteFigures, 'measured'>>()

  /** Counts a measurement by its `examples`. Returns the names that do not count, or undefined if it has no examples. */
  add(
    worker: AgentId,
    { examples = 1, ...metrics }: Readonly<Record<string, number>>,
  ): string[] | undefined {
    if (!(examples >= 1 && examples <= Number.MAX_SAFE_INTEGER)) return undefined
    const unusable: string[] = []
    for (const [name, value] of Object.entries(metrics)) {
      if (!isMetric(value) || !this.#admits(worker, name)) {
        unusable.push(name)
        continue
      }
      const before = this.#sums.get(name) ?? { sum: 0, examples: 0 }
      this.#sums.set(name, {
        sum: before.sum + examples * value,
        examples: before.examples + examples,
      })
    }
    const usable = Object.entries(metrics).filter(([name]) => !unusable.includes(name))
    if (usable.length > 0)
      this.#sites.set(worker, { measured: { examples, metrics: Object.fromEntries(usable) } })
    return unusable
  }

  /** What each worker has measured in this round. */
  get sites(): ReadonlyMap<AgentId, Pick<SiteFigures, 'measured'>> {
    return this.#sites
  }

  /** Ends a round. */
  finish(): Record<string, number> {
    const means = [...this.#sums].map(([name, { sum, examples }]) => [name, sum / examples])
    this.#sums.clear()
    this.#sites = new Map()
    return Object.fromEntries(means)
  }

  #admits(worker: AgentId, name: string): boolean {
    if (this.#names.has(name)) return true
    const added = this.#added.get(worker) ?? 0
    if (added >= workerMetricsMax || this.#names.size >= trainingMetricsMax) return false
    this.#added.set(worker, added + 1)
    this.#names.add(name)
    return true
  }
}

/** JSON stores a mean that has overflowed as null. */
export function isMetric(value: unknown): value is number {
  return typeof value === 'number' && Math.abs(value) <= metricValueMax
}
