// myelin metrics: shows the metrics of the running agent.

import { agentOptions, defineCommand } from '@myelin/command'
import type { ControlMethods } from '@myelin/node'

export const metrics = defineCommand({
  name: 'metrics',
  summary: 'Show the metrics of the running agent.',
  details: [
    'They count handshakes, sessions, messages, refusals and certificates. To serve them to Prometheus, set metrics.port.',
  ],
  options: {
    openmetrics: {
      kind: 'flag',
      describes: 'Print them in the OpenMetrics format, including all buckets.',
    },
    ...agentOptions,
  },
  examples: ['myelin metrics', 'myelin metrics --json', 'myelin metrics --openmetrics'],
  run: async ({ options, host, output, signal }) => {
    await using control = await host.openDaemon<ControlMethods>(options)
    const { families, text } = await control.call('metrics', {}, signal)
    output.result({ families }, function* () {
      if (options.openmetrics) {
        yield* text.trimEnd().split('\n')
        return
      }
      const rows = families.flatMap(({ samples }) =>
        samples
          .filter(({ name }) => !name.endsWith('_bucket'))
          .map(({ name, labels, value }) => [name, labelText(labels), String(value)]),
      )
      yield* output.table([['METRIC', 'OF', 'VALUE'], ...rows])
    })
    return 0
  },
})

function labelText(labels: Readonly<Record<string, string>>): string {
  const given = Object.values(labels).filter((value) => value !== '')
  return given.join(' ') || '-'
}
