// How other programs start this command. Their PATH may differ from that of a terminal, and their
// settings outlast this Node.js and this copy of Myelin, so they get a launcher in the data folder.
// Clients on Windows cannot start a script, and get the most lasting paths instead.

import { hash } from 'node:crypto'
import { existsSync, statSync } from 'node:fs'
import { cp, mkdir, mkdtemp, readdir, readFile, rename, rm, stat } from 'node:fs/promises'
import { basename, dirname, join, resolve } from 'node:path'
import { utf8Encode } from '@myelin/base'
import { writeFileAtomic } from '@myelin/base/system'
import { cacheFolderOf, lastingProgram, type OwnProgram, ownProgram } from '@myelin/command'
import type { AssistantsCommandHost } from '../client/command-host.ts'
import { agentVariables, type MyelinCommand } from './coding-client.ts'
import { launcherText } from './launcher-text.ts'

type Environment = Readonly<Record<string, string | undefined>>
type Host = Pick<AssistantsCommandHost, 'userFolder' | 'version'>

export const launcherName = 'run-myelin'
/** Holds a copy of Myelin if it was started from the cache of npx. */
const copiesName = 'program'

/** The command that `installCommand` makes work. Writes nothing. */
export async function plannedCommand(host: Host, environment: Environment): Promise<MyelinCommand> {
  const own = ownCommand(environment)
  if (process.platform === 'win32') return { ...own, ...(await outsideCache(host, own)) }
  return { ...own, program: launcherPath(host), words: [] }
}

/** Makes the launcher start this Myelin, and returns the command to write into other files. */
export async function installCommand(host: Host, environment: Environment): Promise<MyelinCommand> {
  await copyFromCache(host)
  if (process.platform !== 'win32') {
    const text = launcherText({
      lasting: await outsideCache(host, lastingProgram(environment)),
      real: await outsideCache(host, ownProgram()),
      nodeMajor: Number.parseInt(process.versions.node, 10),
    })
    const path = launcherPath(host)
    if ((await readLauncher(host)) !== text || ((await stat(path)).mode & 0o100) === 0) {
      await mkdir(dirname(path), { recursive: true, mode: 0o700 })
      await writeFileAtomic(path, utf8Encode(text), 0o700)
    }
  }
  return await plannedCommand(host, environment)
}

/** Undefined if there is none. */
export function readLauncher(host: Host): Promise<string | undefined> {
  return readFile(launcherPath(host), 'utf8').catch(() => undefined)
}

export async function uninstallCommand(host: Host): Promise<void> {
  await rm(launcherPath(host), { force: true })
  await rm(resolve(host.userFolder(), copiesName), { recursive: true, force: true })
}

function ownCommand(environment: Environment): MyelinCommand {
  const set = agentVariables.flatMap((name) => {
    const value = environment[name]
    return value === undefined || value === '' ? [] : [[name, resolve(value)] as const]
  })
  return { ...lastingProgram(environment), environment: Object.fromEntries(set) }
}

function launcherPath(host: Host): string {
  return resolve(host.userFolder(), launcherName)
}

/** Two builds may have one version. The first file of each names the others by their hashes. */
async function copyPath(host: Host): Promise<string> {
  const { program, words } = ownProgram()
  const build = hash('sha256', await readFile(words.at(-1) ?? program)).slice(0, 8)
  return resolve(host.userFolder(), copiesName, `${await host.version()}-${build}`)
}

async function outsideCache(host: Host, { program, words }: OwnProgram): Promise<OwnProgram> {
  const cache = cacheFolderOf(words.at(-1) ?? program)
  if (cache === undefined) return { program, words }
  const copy = await copyPath(host)
  const moved = (path: string) => (path.startsWith(cache) ? copy + path.slice(cache.length) : path)
  return { program: moved(program), words: words.map(moved) }
}

/** The copy appears whole or not at all. The one before it stays, since sessions may still run it. */
async function copyFromCache(host: Host): Promise<void> {
  const { program, words } = ownProgram()
  const cache = cacheFolderOf(words.at(-1) ?? program)
  if (cache === undefined) return
  const copy = await copyPath(host)
  if (existsSync(copy)) return
  const copies = dirname(copy)
  await mkdir(copies, { recursive: true, mode: 0o700 })
  const older = (await readdir(copies))
    .filter((name) => !name.startsWith('.') && name !== basename(copy))
    .sort((a, b) => statSync(join(copies, a)).mtimeMs - statSync(join(copies, b)).mtimeMs)
  const partial = await mkdtemp(join(copies, '.partial-'))
  try {
    await cp(cache, partial, { recursive: true, verbatimSymlinks: true })
    await rename(partial, copy).catch((error: unknown) => {
      if (!existsSync(copy)) throw error
    })
  } finally {
    await rm(partial, { recursive: true, force: true })
  }
  for (const name of older.slice(0, -1))
    await rm(join(copies, name), { recursive: true, force: true })
}
