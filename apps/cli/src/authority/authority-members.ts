// The way from the folder of an authority to its members: through the running agent of its founder.

import { getFips, randomBytes } from 'node:crypto'
import { existsSync } from 'node:fs'
import { mkdir, readFile } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import type { MemberLink, SharedSettings } from '@myelin/authority/members'
import { type AgentChoice, CliError, numberOption, printable, usageError } from '@myelin/command'
import type { Control } from '@myelin/daemon/control'
import { loadAgentSettings } from '../agent/agent-home.ts'

const fileName = 'members.json'
/** The files that a failed command removes from a new folder, so that it can be repeated. */
export const registerFiles: readonly string[] = [
  fileName,
  ...['', '-wal', '-shm', '-created'].map((end) => `register.sqlite${end}`),
]

interface Place {
  /** The id of the charter. */
  readonly authority: string
  /** The home of the founder. */
  readonly home: string
}

/** What a command needs in order to wait for approvals. */
export interface Waiter {
  readonly output?: { note(text: string): void } | undefined
  readonly signal?: AbortSignal | undefined
}

export function hasMembers(folder: string): boolean {
  return existsSync(join(folder, fileName))
}

/** Undefined if the authority has no members. Throws `CLI_HOME` if their record is damaged. */
export async function membersOf(folder: string, waiter: Waiter): Promise<MemberLink | undefined> {
  const place = await readPlace(folder)
  return place && linkTo(place, waiter)
}

export async function readPlace(folder: string): Promise<Place | undefined> {
  if (!hasMembers(folder)) return undefined
  await refuseInFipsMode()
  const path = join(folder, fileName)
  try {
    const { authority, home } = JSON.parse(await readFile(path, 'utf8')) as Place
    return { authority, home: resolve(folder, home) }
  } catch (cause) {
    const message = `cannot read ${path}, which says where the members are; restore it from a backup`
    throw new CliError('CLI_HOME', message, { cause })
  }
}

interface Founding extends Waiter {
  readonly options: AgentChoice & {
    readonly members: string | undefined
    readonly threshold: string | undefined
    readonly url: string | undefined
  }
  readonly environment: Readonly<Record<string, string | undefined>>
  readonly settings: SharedSettings
}

/** Resolves when all members have approved the new authority, and its folder names them. */
export async function foundAuthority(folder: string, founding: Founding): Promise<void> {
  const { options, environment, settings } = founding
  const { approvalWaitMs, awaitApproval, checkUrl, membersUnsupported, requestId } = await import(
    '@myelin/authority/members'
  )
  await refuseInFipsMode()
  if (settings.algorithm !== 'ed25519')
    throw membersUnsupported(`--algorithm ${settings.algorithm}`)
  if (options.set.length > 0) throw membersUnsupported('--set')
  if (options.members === undefined || options.threshold === undefined)
    throw usageError('give both --members and --threshold, such as --members bob,cem --threshold 2')
  if (options.threshold === '1')
    throw usageError('threshold_of_one: each member would hold the whole key; use at least 2')
  if (options.url !== undefined) checkUrl(options.url)
  const home = resolve((await loadAgentSettings({ options, environment })).home)
  const { connectControl } = await import('@myelin/daemon/control')
  await using control = await connectControl(home)
  const members = await membersNamed(control, options.members)
  const range = { min: 2, max: members.length }
  const threshold = numberOption('threshold', options.threshold, range) as number
  const { systemClock } = await import('@myelin/base/system')
  const charter = {
    kind: 'authority',
    members,
    threshold,
    url: options.url,
    settings,
    nonce: randomBytes(16).toString('hex'),
    expiresMs: Math.floor(systemClock.wallMs()) + approvalWaitMs,
  } as const
  const place = { authority: requestId(JSON.stringify(charter)), home }
  await awaitApproval(linkTo(place, founding), charter, systemClock)
  await mkdir(folder, { recursive: true, mode: 0o700 })
  await writePlace(folder, place)
}

/** Returns the ids of this agent and of those in `--members`. */
export async function membersNamed(control: Control, option: string): Promise<readonly string[]> {
  const names = option.split(',').map((name) => name.trim())
  const repeated = names.find((name, at) => names.indexOf(name) !== at)
  if (repeated !== undefined)
    throw usageError(
      `--members names ${JSON.stringify(repeated.slice(0, 80))} twice; name each member once`,
    )
  const { agents } = await control.call('threshold-agents', { names })
  if (agents.length < 2 || agents.length > 16)
    throw usageError('an authority has 2 to 16 members; this agent is one of them')
  return agents
}

export async function writePlace(folder: string, place: Place): Promise<void> {
  const { writeFileAtomic } = await import('@myelin/base/system')
  const text = `${JSON.stringify(place, null, 2)}\n`
  await writeFileAtomic(join(folder, fileName), new TextEncoder().encode(text), 0o600)
}

export function linkTo({ authority, home }: Place, { output, signal }: Waiter): MemberLink {
  return {
    authority,
    signal,
    // Each call connects anew, so that a server outlives a restart of the agent.
    call: async (method, params) => {
      const { callAgent } = await import('@myelin/daemon/control/call')
      return await callAgent(home, method, params as never)
    },
    waitsForMembers: (reason) =>
      output?.note(`nothing can be signed yet, so the server waits: ${printable(reason)}`),
    waits: ({ id, needed, approved, waiting, absent = [], lacksQuorum }) => {
      const mend = lacksQuorum
        ? 'nothing can be signed, so this waits until you start more members, or restore a lost one from its backup'
        : 'start the agent, or replace a lost member with "myelin ca reshare --members NAMES"'
      if (absent.length > 0) output?.note(`no answer from ${printable(absent.join(', '))}; ${mend}`)
      // Those that do not answer may have approved long ago.
      const asked = waiting.filter((name) => !absent.includes(name))
      if (asked.length === 0) return
      const count = Math.min(needed - approved.length, asked.length)
      const who = `${count} of ${printable(asked.join(', '))}`
      output?.note(
        `waiting for ${who} to read "myelin ca members" and run: myelin ca approve ${id}`,
      )
    },
  }
}

async function refuseInFipsMode(): Promise<void> {
  if (getFips() === 1)
    throw (await import('@myelin/authority/members')).membersUnsupported('FIPS mode')
}
