// myelin vault watch: prints changes of a vault as they take effect.

import {
  agentOptions,
  defineCommand,
  numberOption,
  printable,
  storedLine,
  usageError,
} from '@myelin/command'
import { unreadable } from '../../errors.ts'
import type { VaultMethods } from '../protocol.ts'
import { decodeChange } from './change-rows.ts'
import { showDecoded, vaultValueLine } from './vault-value.ts'

const countMax = 999_999_999_999

export const vaultWatch = defineCommand({
  name: 'vault watch',
  summary: 'Print the changes of a vault as they arrive.',
  details: [
    'With --json, each change has a cursor. If changes behind a cursor are gone, a reset and all entries take their place.',
  ],
  options: {
    prefix: { kind: 'text', value: 'PREFIX', describes: 'Only entries below this prefix.' },
    after: {
      kind: 'text',
      value: 'CURSOR',
      describes: 'Go on behind this change; with "", begin with all entries.',
    },
    count: { kind: 'text', value: 'N', describes: 'Stop after this many changes.' },
    all: { kind: 'flag', describes: 'Begin with the first change.' },
    ...agentOptions,
  },
  operands: { vault: { describes: 'Name or id of the vault.' } },
  examples: ['myelin vault watch project', 'myelin vault watch project --count 1 --json'],
  run: async ({ operands, options, host, output, signal }) => {
    const count = numberOption('count', options.count, { min: 1, max: countMax })
    const { prefix = '', after, all } = options
    if (all && after !== undefined) throw usageError('use either --all or --after')
    await using control = await host.openDaemon<VaultMethods>(options)
    const { vault } = operands
    if (!(await control.call('vault-status', { vault }, signal)).isReadable) throw unreadable()
    const params = { vault, prefix, after, isFromFirst: all, isExact: true }
    const changes = await control.follow('vault-changes', params, signal)
    let left = count ?? Number.POSITIVE_INFINITY
    for await (const event of changes) {
      const { value, ...change } = decodeChange(event)
      const shown = value === undefined ? undefined : showDecoded(value)
      const { key, kind, by, byName, atMs } = change
      const text = shown === undefined ? kind : vaultValueLine(shown)
      output.record({ ...change, ...shown }, () => {
        const time = new Date(atMs).toISOString()
        return `${time} ${printable(byName || by)} ${storedLine(output, key)}: ${storedLine(output, text)}`
      })
      left -= 1
      if (left === 0) break
    }
    return 0
  },
})
