// What the commands that share something have in common, and those that name the share of a peer.

import {
  numberOption,
  type OptionSpecs,
  printable,
  printableReason,
  usageError,
} from '@myelin/command'
import { connectionsByDefault, listedMax, peersAtFullUse } from '../../limits.ts'
import { isShareName, type ShareKind } from '../../names.ts'
import type { Offered, OwnerEvent, Remote, ShareMethods } from '../control-calls.ts'
import { keepRunning, type ShareContext } from './agent-calls.ts'

interface SharingOptions {
  readonly to: readonly string[]
  readonly role: readonly string[]
  readonly description: string | undefined
  readonly connections: string | undefined
}

export const peerOption = {
  kind: 'text',
  value: 'AGENT',
  repeats: true,
  describes: 'A peer that may use it. Without this and --role, nobody may.',
} as const

export const sharingOptions = (kind: ShareKind) =>
  ({
    role: {
      kind: 'text',
      value: 'ROLE',
      repeats: true,
      describes: 'All peers with this role may use it.',
    },
    description: { kind: 'text', value: 'TEXT', describes: 'What "myelin offers" shows them.' },
    connections: {
      kind: 'text',
      value: 'N',
      describes: `Connections of one peer at a time (default: ${connectionsByDefault[kind]}). All peers together get ${peersAtFullUse} times as many.`,
    },
  }) as const satisfies OptionSpecs

export function offeredOf(name: string, options: SharingOptions): Offered {
  return {
    name: requireName(name),
    description: options.description || undefined,
    peers: options.to,
    roles: options.role,
    connectionsMax: numberOption('connections', options.connections, { min: 1, max: listedMax }),
  }
}

/** Reads `PEER/NAME`. */
export function remoteOf(written: string): Remote {
  const slash = written.lastIndexOf('/')
  if (slash < 1) throw usageError('name the share as PEER/NAME; "myelin offers PEER" lists them')
  return { peer: written.slice(0, slash), name: requireName(written.slice(slash + 1)) }
}

export function requireName(name: string): string {
  if (isShareName(name)) return name
  const rule =
    'up to 64 letters, digits, dots, dashes and underscores, with a letter or digit first'
  throw usageError(`"${printable(name)}" is no name for a share; use ${rule}`)
}

/** Shares until the command is stopped, and prints what happens. */
export async function keepSharing<Method extends `share-${'command' | 'url' | 'port' | 'folder'}`>(
  context: ShareContext,
  method: Method,
  params: ShareMethods[Method]['params'],
): Promise<0> {
  const { output, signal } = context
  let { peers } = params
  await keepRunning(context, async (agent) => {
    const events = await agent.follow(method, { ...params, peers }, signal)
    for await (const event of events as AsyncIterable<OwnerEvent>) {
      if (event.event === 'sharing') {
        // After a restart, a name could lead to another agent.
        peers = event.peers
        for (const warning of event.warnings) output.note(`warning: ${printableReason(warning)}`)
      }
      output.record(event, () => printableReason(lineOf(event, params)))
    }
  })
  return 0
}

function lineOf(event: OwnerEvent, { name, peers, roles }: Offered): string {
  if (event.event === 'sharing') {
    const named = event.peers.map((id, at) => (id === peers[at] ? id : `${peers[at]} (${id})`))
    const all = [...named, ...roles.map((role) => `the role ${role}`)]
    return `sharing ${name} with ${all.join(', ') || 'nobody; name peers or roles, see --help'}`
  }
  const who = event.name || event.peer
  if (event.event === 'received') return `${who} has sent ${event.path}`
  return 'text' in event ? `${who}: ${event.text}` : `${who} has ${event.event}`
}
