// myelin vault watch: prints changes of a vault as they take effect.

import {
  agentOptions,
  defineCommand,
  numberOption,
  printable,
  storedLine,
  usageError,
} from '@myelin/command'
import type { ControlWatchedChange, VaultMethods } from '../protocol.ts'
import { showVaultValue, vaultValueLine } from './vault-value.ts'

/** How long one call to the agent waits for a change. */
const turnMs = 30_000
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
    const asked = { vault: operands.vault, timeoutMs: turnMs }
    async function* changes(): AsyncGenerator<ControlWatchedChange> {
      const below = prefix === '' ? asked : { ...asked, prefix }
      let from: object = all ? { from: 'first' } : {}
      if (after !== undefined) from = after === '' ? { from: 'reset' } : { after }
      while (!signal.aborted) {
        const page = await control.call('vault-changes', { ...below, ...from }, signal)
        from = { next: page.next }
        yield* page.changes
      }
    }
    let left = count ?? Number.POSITIVE_INFINITY
    for await (const { value, ...change } of changes()) {
      const shown = value === undefined ? undefined : showVaultValue(value)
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
