// The part of "myelin connect" that leads to other machines: their addresses, the owner's name, and
// both sides of an invitation. What can be checked without the network is checked before any change.

import { createInterface } from 'node:readline'
import { setTimeout as sleep } from 'node:timers/promises'
import { type CommandContext, copiedText, durationOption, usageError } from '@myelin/command'
import type { TeamInvitation, TeamMember } from '../../machine-team.ts'
import type { AssistantsCommandHost } from '../client/command-host.ts'
import { changeHostNetwork } from '../client/host-network.ts'
import { connectTeam, type TeamConnection } from '../client/host-team.ts'
import { readInvitation } from '../team/invitation-text.ts'
import { requireOwnerName } from '../team/team-news.ts'
import {
  type NetworkChange,
  type NetworkMethods,
  outerAddresses,
  readNetworkChange,
  unmetChoices,
} from './network-choice.ts'
import { givenTeamOptions, type TeamChoices } from './team-options.ts'

export interface TeamStep {
  /** Whether it needs the agent to listen on the network. */
  readonly needsNetwork: boolean
  /** Whether it is about a colleague, who must not be offered the mesh key. */
  readonly isInvitation: boolean
  /** Call it when the user has agreed, before the agent starts. */
  store(): Promise<void>
  /** Call it when the agent runs. Its outcome belongs to the result of the command. */
  run(): Promise<TeamOutcome>
}

export interface TeamOutcome {
  readonly document: object
  readonly lines: readonly string[]
  /** Call it when the result has been printed. In a terminal it waits for the colleague. */
  follow(): Promise<void>
}

type Context = Pick<
  CommandContext<AssistantsCommandHost>,
  'host' | 'output' | 'environment' | 'signal'
>

interface Options extends TeamChoices {
  readonly undo: boolean
  readonly local?: boolean
  readonly 'mesh-key': string | undefined
}

interface Wishes {
  readonly change: NetworkChange
  readonly name: string | undefined
  readonly token: string | undefined
  readonly invite: { readonly lifetimeMs?: number } | undefined
}

const tokenBytesMax = 32_768
const lifetimeMsMax = 30 * 86_400_000
const lookMs = 500

/** Throws for options that cannot work. */
export async function planTeamStep(context: Context, options: Options): Promise<TeamStep> {
  const { host, environment } = context
  const given = givenTeamOptions(options)
  const [outward] = given.filter((name) => name !== 'name')
  if (options.undo) throw usageError(`--undo excludes --${given[0]}; give one of them`)
  if (options.local && outward) throw usageError(`--local excludes --${outward}; give one of them`)
  if (options.invite && options.join !== undefined)
    throw usageError(
      '--invite and --join exclude each other; one side invites, and the other joins',
    )
  if (options.lifetime !== undefined && !options.invite)
    throw usageError('--lifetime needs --invite')
  if (options.join === '-' && options['mesh-key'] === '-')
    throw usageError('only one of --join and --mesh-key can read the standard input')
  const lifetimeMs = durationOption('lifetime', options.lifetime, lifetimeMsMax)
  const name = options.name === undefined ? undefined : requireOwnerName(options.name)
  const change = await readNetworkChange(host, options)
  const hasChange = Object.keys(change).length > 0
  if (hasChange && environment.MYELIN_HOME)
    throw usageError('MYELIN_HOME names an agent with settings of its own; set its addresses there')
  const token = options.join === undefined ? undefined : await readToken(context, options.join)
  const invite = options.invite ? { ...(lifetimeMs && { lifetimeMs }) } : undefined
  return {
    needsNetwork: outward !== undefined,
    isInvitation: invite !== undefined || token !== undefined,
    store: async () => {
      if (outward !== undefined && !environment.MYELIN_HOME)
        await changeHostNetwork(host, { ...change, reach: 'network' })
    },
    run: () => run(context, { change, name, token, invite }),
  }
}

async function readToken({ output }: Context, word: string): Promise<string> {
  const isTyped = word === '-' && process.stdin.isTTY
  if (isTyped) output.note('Paste the invitation, then press Enter. It is not shown.')
  const token = isTyped ? await typedLine() : await copiedText(word, tokenBytesMax)
  readInvitation(token, Date.now())
  return token
}

/** The terminal does not show it. The standard input stays open for the questions that follow. */
async function typedLine(): Promise<string> {
  const reader = createInterface({ input: process.stdin, terminal: true })
  try {
    for await (const line of reader) if (line.trim() !== '') return line
    return ''
  } finally {
    reader.close()
  }
}

async function run(
  context: Context,
  { change, name, token, invite }: Wishes,
): Promise<TeamOutcome> {
  const { host, output, environment, signal } = context
  await using control = await connectTeam<NetworkMethods>(host, environment)
  if (name !== undefined) await control.call('team-rename', { name }, { signal })
  const unmet = await output.waiting(
    unmetChoices(control, change, signal),
    'calling the other machines',
  )
  const joining = token === undefined ? undefined : control.call('team-join', { token }, { signal })
  const colleague = await (joining &&
    output.waiting(joining, 'calling the machine of your colleague'))
  const invitation = await (invite && control.call('team-invite', invite, { signal }))
  const { own } = await control.call('team-list', {}, { signal })
  const { addresses } = await control.call('status', {}, { signal })
  return {
    document: { owner: own, addresses, unmet, colleague, invitation },
    lines: [
      ...unmet,
      `You are ${described(own)}.`,
      ...(colleague === undefined ? [] : [joinedLine(colleague)]),
      ...(invitation === undefined ? [] : invitationLines(invitation)),
    ],
    follow: async () => {
      if (invitation !== undefined && output.isTerminal && !output.isJson)
        await awaitColleague(context, invitation)
    },
  }
}

function invitationLines({ token, expiresMs, addresses }: TeamInvitation): string[] {
  const outer = outerAddresses(addresses)
  return [
    `This invitation is a secret, and lets in one colleague until ${new Date(expiresMs).toISOString()}.`,
    outer.length > 0
      ? `Their machine has to reach this one at ${outer.join(' or ')}.`
      : 'It works only on this machine; for others, add --listen or --announce.',
    'They run "myelin connect --join -" and paste:',
    token,
  ]
}

async function awaitColleague(context: Context, { id }: TeamInvitation): Promise<void> {
  const { host, output, environment, signal } = context
  output.note('Waiting for your colleague. If you press Ctrl+C, the invitation stays valid.')
  let control: TeamConnection | undefined
  try {
    for (;;) {
      if (control?.isOpen !== true) control = await connectTeam(host, environment)
      const { invitations, colleagues } = await control.call('team-list', {}, { signal })
      const invitation = invitations.find((one) => one.id === id)
      const colleague = colleagues.find((one) => one.id === invitation?.usedBy)
      if (invitation === undefined)
        return output.note('The invitation has expired, or was withdrawn.')
      if (colleague !== undefined) return output.note(joinedLine(colleague))
      await sleep(lookMs, undefined, { signal })
    }
  } catch (error) {
    if (!signal.aborted) throw error
  } finally {
    await control?.[Symbol.asyncDispose]()
  }
}

function joinedLine(colleague: TeamMember): string {
  const undo = `myelin team remove ${colleague.fingerprint}`
  return `Your colleague is ${described(colleague)}.\nIf they see another fingerprint for themselves, run: ${undo}`
}

function described({ name, fingerprint }: TeamMember): string {
  return `${name}, fingerprint ${fingerprint}`
}
