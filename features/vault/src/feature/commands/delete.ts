// myelin vault delete: deletes an entry.

import { agentOptions, defineCommand, printable } from '@myelin/command'
import type { VaultMethods } from '../protocol.ts'

export const vaultDelete = defineCommand({
  name: 'vault delete',
  summary: 'Delete an entry of a vault.',
  details: ['It is no error if there is none. "myelin vault forget" deletes a whole copy.'],
  options: { ...agentOptions },
  operands: {
    vault: { describes: 'Name or id of the vault.' },
    key: { describes: 'Key of the entry.' },
  },
  examples: ['myelin vault delete project task/1'],
  run: async ({ operands, options, host, output, signal }) => {
    await using control = await host.openAgent<VaultMethods>(options)
    const { vault, key } = operands
    const params = { vault, key, isExact: true }
    const { wasThere = false } = await control.call('vault-delete', params, signal)
    output.result({ vault, key, wasThere }, () => [
      `${wasThere ? 'deleted' : `${printable(vault)} has no entry`} ${printable(key)}`,
    ])
    return 0
  },
})
