// myelin trust remove: refuses an agent from now on.

import { agentOptions, defineCommand, printable, printableReason } from '@myelin/command'
import type { ControlMethods } from '@myelin/node'
import { userAgents } from '@myelin/node'
import { openTrustControl } from '../../agent/agent-control.ts'
import { loadAgentSettings } from '../../agent/agent-home.ts'

type RemainingPart = ControlMethods['trust-remove']['result']['remaining'][number]

export const trustRemove = defineCommand({
  name: 'trust remove',
  summary: 'Shut an agent out until you run "myelin trust add" for it.',
  details: [
    'It also ends the part of the agent in vaults, groups, clusters and the like, wherever this agent may. Trusting it again does not undo that. The rest is listed with the commands that end it.',
  ],
  options: {
    ...agentOptions,
    'keep-memberships': { kind: 'flag', describes: 'End no membership; only list them.' },
  },
  operands: {
    agent: {
      describes: 'Any agent id, the address of an onion service, or a name in "myelin trust list".',
    },
  },
  examples: ['myelin trust remove bob'],
  run: async ({ operands, options, environment, output, signal }) => {
    const settings = await loadAgentSettings({ options, environment })
    await using control = await openTrustControl(settings)
    const keeping = options['keep-memberships'] ? { keepMemberships: true } : {}
    const params = { agent: operands.agent, ...keeping }
    const removed = await control.call('trust-remove', params, signal)
    const { entry, isConfigured, ended = [], remaining, unchecked } = removed
    const { agent, name } = entry
    output.result({ agent, name, isConfigured, ended, remaining, unchecked }, () => [
      `${name === undefined ? '' : `${printable(name)} `}${agent} is no longer trusted`,
      ...ended.map(describeEnded),
      ...remaining.map(describePart),
      ...unchecked.map(
        ({ kind, reason }) => `it may still be in a ${kind}: ${printableReason(reason)}`,
      ),
    ])
    if (settings.isFound === true && userAgents().length > 1)
      output.note('this concerns one agent of this machine; "myelin status" names the others')
    if (isConfigured) {
      const mend = 'remove it there too, or the agent warns of it at each start'
      output.note(`it is still listed in the setting peers; ${mend}`)
    }
    return 0
  },
})

function describeEnded({ kind, name, note }: RemainingPart): string {
  const fact = `its part in the ${kind}${name === undefined ? '' : ` ${printable(name)}`} has ended`
  return note === undefined ? fact : `${fact} (${note})`
}

function describePart({ kind, name, command, at, note }: RemainingPart): string {
  const fact = `it is still in the ${kind}${name === undefined ? '' : ` ${printable(name)}`}`
  const before = note === undefined ? fact : `${fact} (${note})`
  if (command === undefined) return `${before}, whose members cannot be changed`
  return `${before}; ${at === undefined ? 'end that' : `${at} can end that`} with: ${command}`
}
