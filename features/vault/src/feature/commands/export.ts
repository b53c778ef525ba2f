// myelin vault export: all entries, or who has been permitted what, for other programs.

import { setImmediate } from 'node:timers/promises'
import { agentOptions, defineCommand } from '@myelin/command'
import { VaultError } from '../../errors.ts'
import type { VaultMethods } from '../protocol.ts'
import { entryLine } from './entry-line.ts'
import { keyPages } from './listed-keys.ts'

/** Entries that are asked for at the same time. From ten calls on, Node.js warns of their listeners. */
const stepEntries = 8

export const vaultExport = defineCommand({
  name: 'vault export',
  summary: 'Print all entries of a vault, or its consent records, as lines of JSON.',
  details: [
    '"myelin vault import" stores the entries again.',
    'A consent record says what the founder has permitted an agent, for which purpose, and when that ended. Its fields are aligned with ISO/IEC TS 27560.',
  ],
  options: {
    prefix: { kind: 'text', value: 'PREFIX', describes: 'Only entries below this prefix.' },
    consents: { kind: 'flag', describes: 'Print the consent records instead of the entries.' },
    ...agentOptions,
  },
  operands: { vault: { describes: 'Name or id of the vault.' } },
  examples: ['myelin vault export project', 'myelin vault export project --consents'],
  run: async ({ operands: { vault }, options, host, output, signal }) => {
    await using control = await host.openAgent<VaultMethods>(options)
    const print = (line: object) => output.record(line, () => JSON.stringify(line))
    if (options.consents) {
      for (const record of (await control.call('vault-consents', { vault }, signal)).records)
        print(record)
      return 0
    }
    const range = { vault, prefix: options.prefix }
    for await (const keys of keyPages(
      (params) => control.call('vault-keys', params, signal),
      range,
    ))
      for (let from = 0; from < keys.length; from += stepEntries) {
        // Without a daemon nothing here waits, so Ctrl-C and a closed pipe would go unnoticed.
        await setImmediate(undefined, { signal })
        const read = keys.slice(from, from + stepEntries).map(async (key) => {
          return entryLine(key, await control.call('vault-export', { vault, key }, signal))
        })
        for (const line of await Promise.all(read)) if (line !== undefined) print(line)
      }
    // The keys of lost entries may be lost too.
    const { batches } = await control.call('vault-damage', { vault }, signal)
    if (batches === 0) return 0
    const message = `the export lacks the entries of ${batches} damaged batches; get them with: myelin vault check ${vault}`
    throw new VaultError('VAULT_STORE', message)
  },
})
