// myelin share list, show, change and remove: the shares and forwards that an agent has stored.

import {
  agentOptions,
  alignColumns,
  numberOption,
  printable,
  printableReason,
  usageError,
} from '@myelin/command'
import { listedMax } from '../../limits.ts'
import { everyRole, roleText } from '../../names.ts'
import type { ShareMethods } from '../methods.ts'
import type { StoredShare } from '../stored/stored-report.ts'
import { define } from './agent-calls.ts'
import { eventLine, repeated } from './sharing.ts'

const operands = {
  share: { describes: 'As "myelin share list" shows it, such as mcp/notes or forward/11434.' },
} as const

export const shareList = define({
  name: 'share list',
  summary: 'List the stored shares and forwards, and who may use them.',
  details: [
    'Add --store to "myelin mcp share", "port share", "port use", "file receive" or "stage serve" to store one. "myelin status" also shows those of running commands.',
    'With --json, the result has shares (share, state, problem, target, peers, roles, description, connectionsMax).',
  ],
  options: agentOptions,
  examples: ['myelin share list'],
  run: async ({ host, options, output, signal }) => {
    await using agent = await host.openAgent<ShareMethods>(options)
    const found = await agent.call('share-list', {}, signal)
    const shares = found.shares.map(({ events: _, ...one }) => one)
    const rows = found.shares.map((one) => [one.share, one.state, usersOf(one), targetOf(one)])
    output.result({ shares }, () =>
      rows.length === 0
        ? ['no share is stored; add --store to a command that shares or forwards']
        : output.table([['SHARE', 'STATE', 'FOR', 'TARGET'], ...rows]),
    )
    return 0
  },
})

export const shareShow = define({
  name: 'share show',
  summary: 'Show a stored share, with its last events and the output of its server.',
  options: agentOptions,
  operands,
  examples: ['myelin share show mcp/notes'],
  run: async ({ host, operands: { share }, options, output, signal }) => {
    await using agent = await host.openAgent<ShareMethods>(options)
    const one = (await agent.call('share-list', { share }, signal)).shares[0] as StoredShare
    output.result(one, () => [
      ...headLines(one),
      ...one.events.map((event) => `${event.timestamp} ${printableReason(eventLine(event))}`),
    ])
    return 0
  },
})

export const shareChange = define({
  name: 'share change',
  summary: 'Change who may use a stored share, or pause it.',
  details: [
    'It takes effect at once, and ends only the connections that lose their right. A stage loads its layers again. To change anything else, run the command that stored it again.',
  ],
  options: {
    add: repeated('AGENT', 'A further peer that may use it.'),
    drop: repeated('AGENT', 'A peer that it no longer names.'),
    'add-role': repeated('ROLE', 'A further role that may use it.'),
    'drop-role': repeated('ROLE', 'A role that it no longer names.'),
    description: { kind: 'text', value: 'TEXT', describes: 'What "myelin offers" shows them.' },
    connections: { kind: 'text', value: 'N', describes: 'Connections of one peer at a time.' },
    pause: { kind: 'flag', describes: 'Stop it, but keep it stored.' },
    resume: { kind: 'flag', describes: 'Start it again.' },
    ...agentOptions,
  },
  operands,
  examples: ['myelin share change mcp/notes --add carol --drop bob'],
  run: async ({ host, operands: { share }, options, output, signal }) => {
    if (options.pause && options.resume)
      throw usageError('--pause and --resume exclude each other; give one of them')
    const change = {
      addedPeers: options.add,
      droppedPeers: options.drop,
      addedRoles: options['add-role'],
      droppedRoles: options['drop-role'],
      description: options.description,
      connectionsMax: numberOption('connections', options.connections, { min: 1, max: listedMax }),
      isPaused: options.pause || options.resume ? options.pause : undefined,
    }
    if (
      Object.values(change)
        .flat()
        .every((one) => one === undefined)
    )
      throw usageError('say what to change, such as --add AGENT or --pause')
    await using agent = await host.openAgent<ShareMethods>(options)
    const one = await agent.call('share-change', { share, ...change }, signal)
    const { events: _, ...result } = one
    output.result(result, () => headLines(one))
    if (change.droppedPeers.length > 0 && one.roles.length > 0)
      output.note('a dropped peer can still use the share if it has one of its roles')
    return 0
  },
})

export const shareRemove = define({
  name: 'share remove',
  summary: 'Stop a stored share or forward, and delete it from the agent.',
  details: ['Its connections end. Files that it has received stay.'],
  options: agentOptions,
  operands,
  examples: ['myelin share remove mcp/notes'],
  run: async ({ host, operands: { share }, options, output, signal }) => {
    await using agent = await host.openAgent<ShareMethods>(options)
    const removed = await agent.call('share-remove', { share }, signal)
    output.result(removed, () => [`removed ${removed.share}`])
    return 0
  },
})

function headLines(one: StoredShare): string[] {
  const { share, state, problem, peers, roles, description } = one
  const isForward = share.startsWith('forward/')
  return alignColumns([
    ['share', share],
    ['state', problem === undefined ? state : `${state}: ${printableReason(problem)}`],
    ['target', targetOf(one)],
    ...peers.map(({ agent, name }) => [
      isForward ? 'owner' : 'peer',
      `${printable(name)} ${agent}`,
    ]),
    ...roles.map((role) => ['role', printable(role)]),
    ...(description ? [['description', printableReason(description)]] : []),
  ])
}

function namesOf({ peers }: StoredShare): string[] {
  return peers.map(({ agent, name }) => printable(name || agent, 52))
}

function usersOf(one: StoredShare): string {
  if (one.share.startsWith('forward/')) return 'this machine'
  const roles = one.roles.map((role) =>
    role === everyRole ? roleText(role) : `role ${printable(role)}`,
  )
  return [...namesOf(one), ...roles].join(', ') || 'nobody'
}

function targetOf(one: StoredShare): string {
  const owner = one.share.startsWith('forward/') ? namesOf(one).map((name) => `${name}/`) : []
  return `${owner.join('')}${printableReason(one.target ?? '')}`
}
