// Counters, gauges and histograms, and their text in the format OpenMetrics 1.0, which Prometheus
// and other programs read.
//
// A component that already counts does not have to count twice: `read` takes its values whenever
// the metrics are requested. A peer may choose the values of labels, so each family has a limit for
// its series. Further ones are counted together, with `other` in each label.

import { assert } from './errors.ts'
import { metricSeriesMax } from './limits.ts'
import { checkOptions, is, type OptionRules } from './options.ts'

/** The kinds of metrics. */
export type MetricKind = 'counter' | 'gauge' | 'histogram'

/** Options of a metric. */
export interface MetricOptions {
  /** The name in snake_case, with the unit at its end if there is one, and without `_total`. */
  readonly name: string
  /** A short description for the reader of the metrics. */
  readonly help: string
  /** The names of the labels, in the order in which you pass their values to the metric. */
  readonly labels?: readonly string[]
  /** A base unit, such as `seconds` or `bytes`. */
  readonly unit?: string
  /** The most series of this metric; 1,000 by default. */
  readonly seriesMax?: number
}

/** Options of a histogram. */
export interface HistogramOptions extends MetricOptions {
  /**
   * The upper limits of the buckets, in rising order. A last bucket without a limit is always
   * there.
   */
  readonly buckets: readonly number[]
}

/** A number that only grows. */
export interface Counter {
  /** Adds 1, or `amount`, which must not be negative. */
  add(amount?: number, ...labels: readonly string[]): void
}

/** A number that can rise and fall. */
export interface Gauge {
  /** Sets the value. */
  set(value: number, ...labels: readonly string[]): void
}

/** Counts values by their size. */
export interface Histogram {
  /** Adds one value. */
  observe(value: number, ...labels: readonly string[]): void
}

/** The current values of one metric: for each series its labels in their order, and its value. */
export type Reading = Iterable<readonly [labels: readonly string[], value: number]>

/** One number of a metric. */
export interface MetricSample {
  /**
   * The name of the metric, with `_total`, `_bucket`, `_count` or `_sum` where its kind needs one.
   */
  readonly name: string
  /** The labels by their names. */
  readonly labels: Readonly<Record<string, string>>
  /** The value. */
  readonly value: number
}

/** A metric with all its series. */
export interface MetricFamily {
  /** The name of the metric. */
  readonly name: string
  /** The kind of the metric. */
  readonly kind: MetricKind
  /** The description of the metric. */
  readonly help: string
  /** The unit, if the metric has one. */
  readonly unit?: string
  /** The current numbers. */
  readonly samples: readonly MetricSample[]
}

interface Family {
  readonly kind: MetricKind
  readonly options: MetricOptions
  samples(): MetricSample[]
}

const metricRules: OptionRules<MetricOptions> = {
  name: is.text,
  help: is.text,
  labels: is.list,
  unit: is.text,
  seriesMax: is.number,
}

const histogramRules: OptionRules<HistogramOptions> = { ...metricRules, buckets: is.list }

/** The metrics of one process. */
export class Metrics {
  readonly #families = new Map<string, Family>()

  /** Creates a counter. */
  counter(options: MetricOptions): Counter {
    checkOptions('metrics.counter', options, metricRules)
    const series = new Series(options, () => ({ value: 0 }))
    this.#add('counter', options, () => series.samples(({ value }) => [['_total', value]]))
    return {
      add: (amount = 1, ...labels) => {
        assert(amount >= 0, `${options.name} is a counter and never falls`)
        series.of(labels).value += amount
      },
    }
  }

  /** Creates a gauge. */
  gauge(options: MetricOptions): Gauge {
    checkOptions('metrics.gauge', options, metricRules)
    const series = new Series(options, () => ({ value: 0 }))
    this.#add('gauge', options, () => series.samples(({ value }) => [['', value]]))
    return {
      set: (value, ...labels) => {
        series.of(labels).value = value
      },
    }
  }

  /** Creates a histogram. */
  histogram(options: HistogramOptions): Histogram {
    checkOptions('metrics.histogram', options, histogramRules)
    const { name, buckets } = options
    assert(
      buckets.every((bound, i) => Number.isFinite(bound) && bound > (buckets[i - 1] ?? 0)),
      `the buckets of ${name} must rise, and begin above 0`,
    )
    const bounds = [...buckets, Number.POSITIVE_INFINITY]
    const series = new Series(options, () => ({ counts: bounds.map(() => 0), sum: 0 }))
    this.#add('histogram', options, () =>
      series.samples(({ counts, sum }) => {
        let count = 0
        const samples: NamedValue[] = bounds.map((bound, i) => {
          count += counts[i] as number
          return ['_bucket', count, { le: boundText(bound) }]
        })
        return [...samples, ['_count', count], ['_sum', sum]]
      }),
    )
    return {
      observe: (value, ...labels) => {
        const { counts } = series.of(labels)
        const bucket = bounds.findIndex((bound) => value <= bound)
        // NaN belongs to no bucket, and would make the sum NaN for ever.
        if (bucket < 0) return
        counts[bucket] = (counts[bucket] as number) + 1
        series.of(labels).sum += value
      },
    }
  }

  /**
   * Adds a metric whose values another component keeps. `reading` is called each time that the
   * metrics are read.
   */
  read(kind: 'counter' | 'gauge', options: MetricOptions, reading: () => Reading): void {
    checkOptions('metrics.read', options, metricRules)
    this.#add(kind, options, () => {
      const series = new Series(options, () => ({ value: 0 }))
      for (const [labels, value] of reading()) series.of(labels).value += value
      const suffix = kind === 'counter' ? '_total' : ''
      return series.samples(({ value }) => [[suffix, value]])
    })
  }

  /** Returns the current state of all metrics, in the order in which they were created. */
  families(): MetricFamily[] {
    return [...this.#families.values()].map(({ kind, options, samples }) => {
      const { name, help, unit } = options
      return { name, kind, help, ...(unit === undefined ? {} : { unit }), samples: samples() }
    })
  }

  /** Returns all metrics as OpenMetrics 1.0 text, whose media type is `openMetricsType`. */
  text(): string {
    const lines: string[] = []
    for (const { name, kind, help, unit, samples } of this.families()) {
      lines.push(`# TYPE ${name} ${kind}`)
      if (unit !== undefined) lines.push(`# UNIT ${name} ${unit}`)
      lines.push(`# HELP ${name} ${escaped(help)}`)
      for (const sample of samples) {
        const labels = Object.entries(sample.labels).map(
          ([key, value]) => `${key}="${escaped(value)}"`,
        )
        const braced = labels.length === 0 ? '' : `{${labels.join()}}`
        lines.push(`${sample.name}${braced} ${numberText(sample.value)}`)
      }
    }
    return `${[...lines, '# EOF'].join('\n')}\n`
  }

  #add(kind: MetricKind, options: MetricOptions, samples: () => MetricSample[]): void {
    const { name, unit, labels = [] } = options
    assert(
      namePattern.test(name) && !/_(?:total|bucket|count|sum)$/.test(name),
      `"${name}" is not a valid name for a metric or label`,
    )
    assert(unit === undefined || name.endsWith(`_${unit}`), `${name} must end in its unit`)
    assert(
      labels.every((label) => namePattern.test(label) && label !== 'le'),
      `${name}: labels`,
    )
    assert(!this.#families.has(name), `there is already a metric ${name}`)
    this.#families.set(name, { kind, options, samples })
  }
}

/** The media type of the text that `Metrics.text` returns. */
export const openMetricsType = 'application/openmetrics-text; version=1.0.0; charset=utf-8'

const namePattern = /^[a-z][a-z0-9_]*$/

type NamedValue = readonly [suffix: string, value: number, more?: Readonly<Record<string, string>>]

/** The values of one metric by their labels, up to its limit. */
class Series<Value> {
  readonly #options: MetricOptions
  readonly #make: () => Value
  readonly #values = new Map<
    string,
    { readonly labels: readonly string[]; readonly value: Value }
  >()

  constructor(options: MetricOptions, make: () => Value) {
    this.#options = options
    this.#make = make
    // A series without labels exists from the start, so that it shows 0 and not nothing.
    if ((options.labels ?? []).length === 0) this.of([])
  }

  of(labels: readonly string[]): Value {
    const { name, labels: names = [], seriesMax = metricSeriesMax } = this.#options
    assert(labels.length === names.length, `${name} has the labels ${names.join(', ') || 'none'}`)
    const known = this.#values.get(labels.join('\0'))
    if (known !== undefined) return known.value
    const isFull = this.#values.size >= seriesMax
    const kept = isFull ? names.map(() => 'other') : labels
    const key = kept.join('\0')
    const entry = this.#values.get(key) ?? { labels: kept, value: this.#make() }
    this.#values.set(key, entry)
    return entry.value
  }

  samples(valuesOf: (value: Value) => readonly NamedValue[]): MetricSample[] {
    const { name, labels: names = [] } = this.#options
    return [...this.#values.values()].flatMap(({ labels, value }) => {
      const own = Object.fromEntries(names.map((label, i) => [label, labels[i] as string]))
      return valuesOf(value).map(([suffix, number, more]) => {
        return { name: name + suffix, labels: { ...own, ...more }, value: number }
      })
    })
  }
}

function escaped(text: string): string {
  return text.toWellFormed().replace(/[\\"\n]/g, (one) => (one === '\n' ? '\\n' : `\\${one}`))
}

function numberText(value: number): string {
  if (value === Number.POSITIVE_INFINITY) return '+Inf'
  if (value === Number.NEGATIVE_INFINITY) return '-Inf'
  return String(value)
}

/**
 * This number is a label, so it needs the one form that OpenMetrics 1.0 gives numbers there
 * ("Considerations: Canonical Numbers").
 */
function boundText(bound: number): string {
  if (bound === Number.POSITIVE_INFINITY) return '+Inf'
  if (bound >= 1e6 || bound < 1e-4) return bound.toExponential().replace(/([+-])(\d)$/, '$10$2')
  return Number.isInteger(bound) ? `${bound}.0` : String(bound)
}
