// myelin grants create, add, withdraw and hand-over: change a list of grants in a cluster.

import { agentOptions, defineCommand, usageError } from '@myelin/command'
import type { ControlMethods } from '@myelin/node'
import {
  capabilitiesFrom,
  capabilityOption,
  capabilityWords,
} from '../../authority/authority-arguments.ts'

const list = { describes: 'Name of the list of grants.' } as const

export const grantsCreate = defineCommand({
  name: 'grants create',
  summary: 'Create a list of grants in the cluster, which only this agent may change.',
  details: [
    'The cluster has to tolerate Byzantine faults. With "myelin ca serve --grants cluster:NAME", the list decides the capabilities in certificates.',
  ],
  options: agentOptions,
  operands: { name: list },
  examples: ['myelin grants create lab'],
  run: async ({ operands: { name }, options, host, output, signal }) => {
    await using control = await host.openAgent<ControlMethods>(options)
    await control.call('cluster-grant', { name, action: 'create' }, signal)
    output.result({ name }, () => [`created ${name}; this agent owns it`])
    return 0
  },
})

function maskCommand(word: string, action: 'grant' | 'withdraw', summary: string) {
  return defineCommand({
    name: `grants ${word}`,
    summary,
    details: ['Certificates that exist stay as they are. The next one has the change.'],
    options: {
      can: {
        ...capabilityOption.can,
        describes: capabilityOption.can.describes.replace('grant', action),
      },
      ...agentOptions,
    },
    operands: { name: list, agent: { describes: 'Id of an agent, or name of a trusted one.' } },
    examples: [`myelin grants ${word} lab bob --can forward-propagation`],
    run: async ({ operands, options, host, output, signal }) => {
      const capabilities = capabilitiesFrom(options.can)
      if (capabilities === undefined) throw usageError('name the capabilities with --can')
      await using control = await host.openAgent<ControlMethods>(options)
      const change = { ...operands, action, capabilities }
      const before =
        action === 'withdraw'
          ? await control.call('cluster-grants', { name: operands.name }, signal)
          : undefined
      const { agent } = await control.call('cluster-grant', change, signal)
      const words = capabilityWords(capabilities)
      const withdrawn =
        before &&
        ((before.grants.find((one) => one.agent === agent)?.capabilities ?? 0) & capabilities) >>> 0
      output.result({ ...change, agent, withdrawn }, () => {
        if (withdrawn === undefined) return [`granted ${words} to ${agent}`]
        return [
          withdrawn === 0
            ? `nothing changed: ${agent} had no grant of ${words}`
            : `withdrew ${capabilityWords(withdrawn)} from ${agent}`,
        ]
      })
      return 0
    },
  })
}

export const grantsAdd = maskCommand('add', 'grant', 'Grant capabilities to an agent.')
export const grantsWithdraw = maskCommand(
  'withdraw',
  'withdraw',
  'Take capabilities from an agent.',
)

export const grantsHandOver = defineCommand({
  name: 'grants hand-over',
  summary: 'Make another member the owner of a list of grants.',
  options: agentOptions,
  operands: { name: list, agent: { describes: 'Id or name of the member.' } },
  examples: ['myelin grants hand-over lab bob'],
  run: async ({ operands, options, host, output, signal }) => {
    await using control = await host.openAgent<ControlMethods>(options)
    const change = { ...operands, action: 'hand-over' } as const
    const { agent: owner } = await control.call('cluster-grant', change, signal)
    output.result({ name: operands.name, owner }, () => [`${owner} owns ${operands.name}`])
    return 0
  },
})
