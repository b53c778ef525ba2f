// The way from the folder of an authority to its members: through the running agent of its founder.

import { getFips, randomBytes } from 'node:crypto'
import { existsSync } from 'node:fs'
import { mkdir, readFile, writeFile } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import type { MemberLink, SharedSettings } from '@myelin/authority/members'
import { type AgentChoice, CliError, numberOption, printable, usageError } from '@myelin/command'
import { loadAgentSettings } from '../agent/agent-home.ts'

const fileName = 'members.json'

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
  if (!hasMembers(folder)) return undefined
  await refuseInFipsMode()
  const path = join(folder, fileName)
  try {
    const { authority, home } = JSON.parse(await readFile(path, 'utf8')) as Place
    return linkTo({ authority, home: resolve(folder, home) }, waiter)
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
  const { connectControl } = await import('@myelin/node/control')
  await using control = await connectControl(home)
  const names = options.members.split(',').map((name) => name.trim())
  const repeated = names.find((name, at) => names.indexOf(name) !== at)
  if (repeated !== undefined)
    throw usageError(
      `--members names ${JSON.stringify(repeated.slice(0, 80))} twice; name each member once`,
    )
  const { agents: members } = await control.call('threshold-agents', { names })
  if (members.length < 2 || members.length > 16)
    throw usageError('an authority has 2 to 16 members; this agent is one of them')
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
  await writeFile(join(folder, fileName), `${JSON.stringify(place, null, 2)}\n`, { mode: 0o600 })
}

function linkTo({ authority, home }: Place, { output, signal }: Waiter): MemberLink {
  return {
    authority,
    signal,
    // Each call connects anew, so that a server outlives a restart of the agent.
    call: async (method, params) => {
      const { callAgent } = await import('@myelin/node/control/call')
      return await callAgent(home, method, params as never)
    },
    waits: ({ id, needed, approved, waiting }) => {
      const who = `${needed - approved.length} of ${printable(waiting.join(', '))}`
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
