// myelin cluster watch: prints changes of the values as they take effect.

import {
  agentOptions,
  defineCommand,
  numberOption,
  payloadLine,
  showValue,
  storedLine,
} from '@myelin/command'
import type { ClusterMethods } from '../protocol.ts'
import { valueBytes } from '../value-bytes.ts'

export const clusterWatch = defineCommand({
  name: 'cluster watch',
  summary: 'Print the changes of the values as they arrive.',
  details: [
    'With --json, each change has a cursor. If changes behind a cursor are gone, a reset and all values take their place.',
  ],
  options: {
    prefix: { kind: 'text', value: 'PREFIX', describes: 'Only keys below this prefix.' },
    after: {
      kind: 'text',
      value: 'CURSOR',
      describes: 'Go on behind this change; with "", begin with all values.',
    },
    count: { kind: 'text', value: 'N', describes: 'Stop after this many changes.' },
    ...agentOptions,
  },
  operands: {},
  examples: ['myelin cluster watch', 'myelin cluster watch --prefix config/ --after "" --json'],
  run: async ({ options, host, output, signal }) => {
    const count = numberOption('count', options.count, { min: 1, max: Number.MAX_SAFE_INTEGER })
    await using control = await host.openDaemon<ClusterMethods>(options)
    const { prefix, after } = options
    const changes = await control.follow('cluster-changes', { prefix, after }, signal)
    let left = count ?? Number.POSITIVE_INFINITY
    for await (const { value, ...change } of changes) {
      const shown = value === undefined ? undefined : showValue(valueBytes(value))
      const text = shown === undefined ? change.kind : payloadLine(shown)
      output.record({ ...change, ...shown }, () => storedLine(output, `${change.key}: ${text}`))
      left -= 1
      if (left === 0) break
    }
    return 0
  },
})
