// myelin vault list: the vaults of this agent, and those that were shared with it.

import { agentOptions, defineCommand, printable, printableReason } from '@myelin/command'
import type { VaultMethods } from '../protocol.ts'
import { lackLine } from './lack-line.ts'

export const vaultList = defineCommand({
  name: 'vault list',
  summary: 'List the vaults of this agent, who may use them, and those it can join.',
  options: { ...agentOptions },
  examples: ['myelin vault list'],
  run: async ({ options, host, output, signal }) => {
    await using control = await host.openAgent<VaultMethods>(options)
    const found = await control.call('vault-list', {}, signal)
    output.result(found, function* () {
      const { unavailable } = found
      if (found.vaults.length + found.offers.length + unavailable.length === 0)
        yield 'this agent has no vault; create one with: myelin vault create NAME'
      const rows = found.vaults.flatMap(({ name, id, members }) => [
        [printable(name), id, '', ''],
        ...members.flatMap((member) =>
          member.rules.map(({ may, prefix = '', except = [] }) => {
            const where = [prefix, ...except.map((one) => `except ${one}`)].join(' ').trim()
            return [
              '',
              '',
              printable(member.name || member.agent),
              `${may.join(', ')} ${printable(where)}`.trim(),
            ]
          }),
        ),
      ])
      if (rows.length > 0) yield* output.table([['NAME', 'VAULT', 'AGENT', 'MAY'], ...rows])
      for (const { name, id, founder, holdsName } of found.vaults)
        if (holdsName === false)
          yield `${printable(name)} of ${founder} does not hold its name; use its id, ${id}`
      yield* found.vaults.flatMap((vault) => lackLine(vault.name, vault) ?? [])
      for (const { id, reason } of unavailable)
        yield `${id} is unavailable: ${printableReason(reason)}`
      for (const { name, id, from, fromName } of found.offers) {
        const offer = `${printable(fromName || from)} shares ${printable(name)}`
        yield `${offer}; join it with: myelin vault join ${id} --from ${from}`
      }
    })
    return 0
  },
})
