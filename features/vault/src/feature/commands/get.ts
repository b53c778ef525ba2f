// myelin vault get: reads an entry.

import {
  agentOptions,
  CliError,
  defineCommand,
  printKeys,
  printStored,
  rawOption,
} from '@myelin/command'
import type { VaultMethods } from '../protocol.ts'
import { lackLine } from './lack-line.ts'
import { keyPages } from './listed-keys.ts'
import { showDecoded, vaultValueLine, vaultValueOf } from './vault-value.ts'

export const vaultGet = defineCommand({
  name: 'vault get',
  summary: 'Read an entry of a vault, or list the keys.',
  details: [
    'Lists all keys if there is none, or those below a prefix that ends in a slash. With --raw, it reads such a key.',
  ],
  options: { ...rawOption, ...agentOptions },
  operands: {
    vault: { describes: 'Name or id of the vault.' },
    key: { describes: 'Key of the entry.', optional: true },
  },
  examples: ['myelin vault get project task/1', 'myelin vault get project task/'],
  run: async ({ operands, options, host, output, signal }) => {
    await using control = await host.openAgent<VaultMethods>(options)
    const { vault, key } = operands
    if (key === undefined || (key.endsWith('/') && !options.raw)) {
      const range = { vault, prefix: key }
      const pages = keyPages((params) => control.call('vault-keys', params, signal), range)
      const keys: string[] = []
      for await (const page of pages) keys.push(...page)
      printKeys(output, { keys })
      return 0
    }
    const {
      value,
      updates,
      order: _,
      ...copy
    } = await control.call('vault-export', { vault, key }, signal)
    const lacking = lackLine(vault, copy)
    if (value === undefined && copy.isAwaitingContent) throw new CliError('CLI_INPUT', `${lacking}`)
    if (lacking !== undefined) output.note(lacking)
    if (value === undefined && updates !== undefined)
      throw new CliError('CLI_INPUT', `${key} is a document; "myelin vault export" has its updates`)
    if (value === undefined) throw new CliError('CLI_INPUT', `${vault} has no entry ${key}`)
    const stored = vaultValueOf(value)
    const shown = showDecoded(stored)
    const content = stored instanceof Uint8Array ? stored : vaultValueLine(shown)
    printStored(output, { document: { key, ...shown }, value: content, isRaw: options.raw })
    return 0
  },
})
