// Settings for running an agent: metrics, logs and shutdown.

import { kib, mib } from '@myelin/base'
import {
  choice,
  group,
  hour,
  integer,
  milliseconds,
  pathForm,
  second,
  text,
  texts,
} from '@myelin/feature'
import { hostForm, hostNameForm, networkForm, urlForm } from './setting-forms.ts'

export const metricsSettings = group(
  'Metrics for Prometheus and other tools, as OpenMetrics over HTTP.',
  {
    port: integer('Port on which metrics are served at /metrics; 0 turns this off.', {
      default: 0,
      min: 0,
      max: 65_535,
      unit: 'port',
    }),
    host: text('Address on which metrics are served. They are not protected by a password.', {
      default: '127.0.0.1',
      form: hostForm,
    }),
    names: texts(
      'Host names that are accepted in requests, in addition to IP addresses and the name of this machine.',
      { default: [], form: hostNameForm, itemsMax: 64 },
    ),
    allow: texts(
      'Only these networks, and this machine, may read the metrics. If the list is empty, all may.',
      {
        default: [],
        form: networkForm,
      },
    ),
  },
)

export const logSettings = group('The log.', {
  level: choice('The least important level that is logged.', {
    choices: ['trace', 'debug', 'info', 'warn', 'error'],
    default: 'info',
  }),
  format: choice('One JSON object per line (json), or lines for people (pretty).', {
    choices: ['json', 'pretty'],
    default: 'json',
  }),
  file: text('Log file (default: the standard output).', {
    default: undefined,
    form: pathForm,
  }),
  maxBytes: integer('Size at which the log file is rotated.', {
    default: 10 * mib,
    min: 4 * kib,
    max: 1024 * mib,
    unit: 'bytes',
  }),
  maxFiles: integer('Number of log files that are kept, including the current one.', {
    default: 5,
    min: 1,
    max: 1000,
    unit: 'files',
  }),
})

export const tracesSettings = group(
  'Traces by OpenTelemetry, which show the way of a letter through all machines.',
  {
    url: text(
      'Collector that takes spans by OTLP over HTTP, such as http://127.0.0.1:4318/v1/traces. Needs optional packages.',
      { default: undefined, form: urlForm },
    ),
  },
)

export const shutdownSettings = group('The end of the process.', {
  drainMs: integer(
    'Time to finish open work. Unless it is set, queued messages are sent for as long as they move.',
    milliseconds(10 * second, 0, hour),
  ),
})
