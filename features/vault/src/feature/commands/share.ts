// myelin vault share: lets another agent use a vault.

import { agentOptions, defineCommand, durationOption, usageError } from '@myelin/command'
import type { VaultMethods } from '../protocol.ts'

const forMsMax = 10 * 365 * 86_400_000
const rights = ['read', 'write', 'carry', 'ask', 'own']

export const vaultShare = defineCommand({
  name: 'vault share',
  summary: 'Let another agent read and change a vault.',
  details: [
    'Replaces what the agent was allowed to do before. An agent with "carry" keeps and forwards the vault without being able to read it. One with "ask" gets single entries, and no copy. One with "own" can do all that the founder can.',
  ],
  options: {
    may: {
      kind: 'text',
      value: 'RIGHT',
      repeats: true,
      describes: 'read, write, carry, ask or own. Write needs read, and both are the default.',
    },
    prefix: {
      kind: 'text',
      value: 'PREFIX',
      describes: 'Change or ask for only entries below this prefix.',
    },
    except: {
      kind: 'text',
      value: 'PREFIX',
      repeats: true,
      describes: 'Never change or ask for entries below this prefix.',
    },
    purpose: { kind: 'text', value: 'TEXT', describes: 'What the data may be used for.' },
    for: { kind: 'text', value: 'TIME', describes: 'How long, such as 12h or 30d.' },
    ...agentOptions,
  },
  operands: {
    vault: { describes: 'Name or id of the vault.' },
    agent: { describes: 'Name or id of the agent.' },
  },
  examples: [
    'myelin vault share project bob',
    'myelin vault share project carol --may read --purpose review --for 30d',
  ],
  run: async ({ operands, options, host, output, signal }) => {
    const may = options.may.length === 0 ? ['read', 'write'] : options.may
    const unknown = may.find((right) => !rights.includes(right))
    if (unknown !== undefined) throw usageError(`--may takes ${rights.join(', ')}, not ${unknown}`)
    await using control = await host.openAgent<VaultMethods>(options)
    const { vault, agent } = operands
    const { prefix, except, purpose } = options
    const forMs = durationOption('for', options.for, forMsMax)
    const params = {
      vault,
      agent,
      rights: may,
      ...(prefix !== undefined && { prefix }),
      ...(except.length > 0 && { except }),
      ...(purpose !== undefined && { purpose }),
      ...(forMs !== undefined && { forMs }),
    }
    const permitted = await control.call('vault-permit', params, signal)
    const then = may.every((right) => right === 'ask') ? '' : `, after: myelin vault join ${vault}`
    output.result({ vault, ...permitted, may }, () => [
      `${agent} may ${may.join(' and ')} ${vault}${limitsText(may, prefix, except)}${then}`,
    ])
    return 0
  },
})

/** A prefix does not limit reading, which the one who shares may not expect. */
export function limitsText(
  may: readonly string[],
  prefix: string | undefined,
  except: readonly string[],
): string {
  const limits = [
    ...(prefix ? [`only below ${prefix}`] : []),
    ...except.map((one) => `not below ${one}`),
  ]
  if (limits.length === 0) return ''
  const limited = may.filter((right) => right === 'write' || right === 'ask')
  const parts = [
    ...(may.includes('read') ? ['read all entries'] : []),
    ...(limited.length > 0 ? [`${limited.join(' and ')} ${limits.join(', ')}`] : []),
  ]
  return parts.length === 0 ? '' : ` (${parts.join('; ')})`
}
