// The one report on an agent's health. `doctor`, `status`, the metrics and the dashboard all show this.

import { type Metrics, redactUrls } from '@myelin/base'
import type { FeatureHealth, HealthReport } from '@myelin/feature'

/** Never rejects. */
export type HealthSource = () => Promise<readonly FeatureHealth[]>

const states = ['ok', 'warning', 'fault'] as const
const seriesMax = 256

export class AgentHealth {
  readonly #sources: readonly HealthSource[]
  #latest: readonly FeatureHealth[] = []

  /** The metrics show the latest report. It is made when they are asked for, so an idle agent does no work for it. */
  constructor(sources: readonly HealthSource[], metrics: Metrics) {
    this.#sources = sources
    const help = 'The worst state of each check of the health report: 0 ok, 1 warning, 2 fault.'
    metrics.read(
      'gauge',
      { name: 'myelin_health', help, labels: ['about', 'check'], seriesMax },
      () =>
        highest(
          this.#latest.map(({ about, check = about, state }) => [
            [about, check],
            states.indexOf(state),
          ]),
        ),
    )
    const figure = {
      name: 'myelin_health_figure',
      help: 'The highest value of each figure of the health report.',
    }
    metrics.read('gauge', { ...figure, labels: ['about', 'figure'], seriesMax }, () =>
      highest(
        this.#latest.flatMap(({ about, figures = {} }) =>
          Object.entries(figures).map(([name, value]): Sample => [[about, name], value]),
        ),
      ),
    )
  }

  async report(): Promise<HealthReport> {
    const lines = (await Promise.all(this.#sources.map((source) => source()))).flat().map(redacted)
    this.#latest = lines
    const state = states.findLast((one) => lines.some((line) => line.state === one)) ?? 'ok'
    return { state, lines }
  }
}

/** A line may quote the error of a library, which may quote an address. */
function redacted(line: FeatureHealth): FeatureHealth {
  const { says, mend } = line
  return {
    ...line,
    says: redactUrls(says),
    ...(typeof mend === 'string' && { mend: redactUrls(mend) }),
  }
}

type Sample = readonly [labels: readonly string[], value: number]

/** Several lines may have the same labels, such as one for each member. */
function highest(samples: readonly Sample[]): Sample[] {
  const series = Map.groupBy(samples, ([labels]) => labels.join('\n'))
  return [...series].map(([key, all]) => [
    key.split('\n'),
    Math.max(...all.map(([, value]) => value)),
  ])
}
