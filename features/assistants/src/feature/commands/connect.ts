// myelin connect: sets up the coding agents of this machine, so that they can write to each other.

import type { DefineCommand } from '@myelin/command'
import { copiedText, defineCommand, usageError } from '@myelin/command'
import type { AssistantsCommandHost } from '../client/command-host.ts'
import { clientNames as names } from '../connect/client-names.ts'
import { givenTeamOptions, teamDetails, teamOptions } from '../connect/team-options.ts'

const keyBytesMax = 8192

const define: DefineCommand<AssistantsCommandHost> = defineCommand

export const connect = define({
  name: 'connect',
  summary: 'Connect coding agents, such as Claude Code, with each other.',
  details: [
    'Without a name, it finds the clients that are installed. It shows the changes to their files and asks before it makes them. A copy of each file is kept beside it.',
    'Then it starts the agent of this machine, sends a test letter, and says how messages reach each client. It asks once whether that agent may listen on the network; --yes and --mesh-key mean yes.',
    'A second run keeps what you have changed in the entries. If a file cannot be edited, it is named, its client is left as it is, and the exit code is 1.',
    'A second machine joins with --mesh-key and the key of the first one. Other users of a machine can see a key on the command line, so prefer - and the standard input.',
    ...teamDetails,
  ],
  operands: {
    clients: {
      describes: `Clients to set up: ${names.join(', ')}.`,
      values: names,
      optional: true,
      repeats: true,
    },
  },
  options: {
    yes: { kind: 'flag', short: 'y', describes: 'Make the changes without asking.' },
    'dry-run': { kind: 'flag', describes: 'Only show the changes.' },
    undo: {
      kind: 'flag',
      describes:
        'Remove what this command has added; after the last client, also the commit guards, and stop the agent.',
    },
    local: { kind: 'flag', describes: 'Keep the agent of this machine off the network.' },
    network: { kind: 'flag', describes: 'Let the agent of this machine listen on the network.' },
    'mesh-key': {
      kind: 'text',
      value: 'KEY',
      describes: 'Join the mesh of another machine; - reads the key from the standard input.',
    },
    ...teamOptions,
  },
  examples: [
    'myelin connect',
    'myelin connect claude codex --yes',
    'myelin connect --yes --mesh-key -',
    'myelin connect --yes --local',
    'myelin connect --invite --name anna',
    'myelin connect --join - --name ben',
    'myelin connect --undo',
  ],
  run: async ({ host, operands, options, output, environment, signal }) => {
    const { yes, undo, local, network, 'dry-run': isDry, 'mesh-key': keyWord } = options
    if (yes && isDry) throw usageError('--yes and --dry-run exclude each other; give one of them')
    if (local && (network || keyWord !== undefined))
      throw usageError('--local excludes --network and --mesh-key; give one of them')
    if (undo && (local || network)) throw usageError('--undo takes neither --local nor --network')
    const unknown = operands.clients.find((name) => !names.includes(name))
    if (unknown !== undefined)
      throw usageError(`there is no client ${JSON.stringify(unknown.slice(0, 40))}`, {
        name: unknown,
        known: names,
      })
    const key = keyWord === undefined ? undefined : await copiedText(keyWord, keyBytesMax)
    const how = isDry ? 'show' : yes ? 'change' : 'ask'
    const context = { host, output, environment, signal }
    const team =
      givenTeamOptions(options).length === 0
        ? undefined
        : await (await import('../connect/team-step.ts')).planTeamStep(context, options)
    const reach = local ? 'machine' : network || team?.needsNetwork ? 'network' : undefined
    const request = { ...context, names: operands.clients, how, key, reach, team } as const
    if (undo)
      return await (await import('../connect/disconnect-clients.ts')).disconnectClients(request)
    return await (await import('../connect/connect-clients.ts')).connectClients(request)
  },
})
