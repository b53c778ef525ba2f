// Checks the folder of an agent: whether its keys are safe there, and whether the agent is running.

import { access, constants, readdir, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { describeError, shellWord } from '@myelin/base'
import type { NatReport } from '@myelin/nat'
import type { ControlStatus } from '@myelin/node'
import { connectControl } from '@myelin/node'
import { foreignWriterOf } from '@myelin/transport'
import type { AgentSettings } from '../agent/agent-home.ts'
import { askAgent } from './agent-report.ts'
import { examineFileSystem } from './file-system.ts'
import type { Finding } from './finding.ts'

/** The agent has to wait for other agents to tell its NAT. */
const natMs = 15_000

export interface HomeReport {
  readonly findings: readonly Finding[]
  /** The status of the agent that is running there. */
  readonly status: ControlStatus | undefined
  /** How that agent looks from outside, if it punches holes. */
  readonly nat: NatReport | undefined
  readonly newestFileMs: number | undefined
}

export async function examineHome(settings: AgentSettings): Promise<HomeReport> {
  const { home } = settings
  const files = await filesOf(home)
  const { finding, lines, status } = await askAgent(settings)
  // An agent of an earlier version does not know this method.
  const nat = status && (await natOf(home).catch(() => undefined))
  const newestFileMs = files.length === 0 ? undefined : Math.max(...files.map((one) => one.mtimeMs))
  const folder = await examineFolder(home, files)
  const damaged =
    folder.state === 'fault' && files.length === 0 ? [] : await examineStores(settings)
  // A home that cannot be written is one fault, and the folder's advice is the better one.
  const isSaid = ({ check, figures }: Finding) =>
    folder.state === 'fault' && check === 'room' && figures === undefined
  const findings = [
    folder,
    ...(await examineFileSystem(home)),
    ...damaged,
    finding,
    ...lines.filter(
      (line) =>
        !isSaid(line) && !(line.about === 'disk' && line.check === 'damaged' && damaged.length > 0),
    ),
  ]
  return { findings, status, nat, newestFileMs }
}

async function examineStores({ home, configuration }: AgentSettings): Promise<readonly Finding[]> {
  const { filesInUse } = await import('@myelin/node')
  const { damagedFileLines } = await import('@myelin/agent/stores')
  const { elsewhere } = await filesInUse(home, { configuration, files: [] })
  return await damagedFileLines(home, elsewhere).catch((error) => [
    {
      about: 'disk',
      state: 'warning',
      says: `the files cannot be checked: ${describeError(error)}`,
    },
  ])
}

interface HomeFile {
  readonly path: string
  readonly mode: number
  readonly mtimeMs: number
  readonly isSocket: boolean
}

async function filesOf(home: string): Promise<HomeFile[]> {
  const names = await readdir(home).catch(() => [])
  const files = names.map(async (name) => {
    const path = join(home, name)
    const info = await stat(path).catch(() => undefined)
    if (info === undefined || info.isDirectory()) return []
    return [{ path, mode: info.mode, mtimeMs: info.mtimeMs, isSocket: info.isSocket() }]
  })
  return (await Promise.all(files)).flat()
}

async function examineFolder(home: string, files: readonly HomeFile[]): Promise<Finding> {
  const about = 'home'
  try {
    await access(home, constants.R_OK | constants.W_OK | constants.X_OK)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EROFS')
      return {
        about,
        state: 'fault',
        says: `${home} is on a read-only file system`,
        mend: 'mount it for writing; if the system has made it read-only, back up the agent to another disk first',
      }
    const says = `you have no access to ${home} (${describeError(error)})`
    return { about, state: 'fault', says, mend: `sudo chown -R "$(id -un)" ${shellWord(home)}` }
  }
  const writer = await foreignWriterOf(home).catch(() => undefined)
  if (writer !== undefined)
    return { about, state: 'fault', says: `${home} ${writer.problem}`, mend: writer.mend }
  if (process.platform === 'win32')
    return { about, state: 'ok', says: `${home}; who may read it is not checked on this system` }
  const open = files.filter(({ mode, path, isSocket }) => {
    return (mode & 0o077) !== 0 && !isSocket && !path.endsWith('.gitignore')
  })
  const [first] = open
  if (first !== undefined) {
    const says = `other users can read ${first.path}${open.length > 1 ? ` and ${open.length - 1} more` : ''}`
    return { about, state: 'fault', says, mend: `chmod -R go= ${shellWord(home)}` }
  }
  return { about, state: 'ok', says: `${home}, readable only by you` }
}

async function natOf(home: string): Promise<NatReport | undefined> {
  await using control = await connectControl(home)
  return (await control.call('nat', {}, { signal: AbortSignal.timeout(natMs) })).nat
}
