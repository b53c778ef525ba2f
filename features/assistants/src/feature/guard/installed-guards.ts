// The commit guards that this user has installed. Each has a record in the user's folder, so that
// they can be listed and removed from anywhere. Removing one gives every hook its bytes back.

import { createHash } from 'node:crypto'
import {
  existsSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmdirSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { dirname, join } from 'node:path'
import { guardedHooks, guardScriptName, hasGuard, withGuard, withoutGuard } from './hook-text.ts'

/** Where the guard of a repository lies. */
export interface GuardPlace {
  /** The folder in which it was installed. */
  readonly repository: string
  /** The git folder that all worktrees share. */
  readonly gitFolder: string
  readonly hooksFolder: string
}

export interface InstalledGuard extends GuardPlace {
  /** The script with the paths of Node.js and Myelin. */
  readonly script: string
  /** False if the repository is gone, or another tool has replaced the hook `pre-commit`. */
  readonly isIntact: boolean
}

interface GuardRecord extends GuardPlace {
  /** The outermost folder that was created for the hooks. */
  readonly created?: string | undefined
}

/**
 * Installs or renews a guard. Returns the hooks that cannot take it, because they are links, are
 * switched off or are no shell scripts. If `pre-commit` is among them, only the script is written.
 */
export function installGuard(userFolder: string, place: GuardPlace, script: string): string[] {
  const hooks = guardedHooks.map((name) => {
    const path = join(place.hooksFolder, name)
    const before = readHook(path)
    const isTaken = before !== undefined && hasGuard(before)
    return { path, before, after: isTaken || isEditable(path) ? withGuard(before) : undefined }
  })
  const file = recordPath(userFolder, place)
  const earlier = records(userFolder).find((one) => one.hooksFolder === place.hooksFolder)
  const created = mkdirSync(place.hooksFolder, { recursive: true }) ?? earlier?.created
  mkdirSync(dirname(file), { recursive: true, mode: 0o700 })
  writeFileSync(file, `${JSON.stringify({ ...place, created })}\n`)
  writeFileSync(scriptOf(place), script)
  for (const { path, before, after } of hooks[0]?.after === undefined ? [] : hooks)
    if (after !== undefined && after !== before)
      writeFileSync(path, after, { encoding: 'latin1', mode: 0o755 })
  return hooks.filter(({ after }) => after === undefined).map(({ path }) => path)
}

/** `userFolder` is that of the command's host. */
export function installedGuards(userFolder: string): InstalledGuard[] {
  return records(userFolder).map(({ created: _, ...place }) => {
    const script = scriptOf(place)
    const hook = readHook(join(place.hooksFolder, 'pre-commit')) ?? ''
    return { ...place, script, isIntact: existsSync(script) && hasGuard(hook) }
  })
}

/** Removes all guards of this user. Returns the files that were changed or deleted. */
export function removeInstalledGuards(userFolder: string): string[] {
  return records(userFolder).flatMap((place) => removeGuard(userFolder, place))
}

/** Removes the guard of a repository, also one without a record. Returns the files, as above. */
export function removeGuard(userFolder: string, place: GuardPlace): string[] {
  const all = records(userFolder)
  const own = all.filter(({ gitFolder }) => gitFolder === place.gitFolder)
  const others = all.filter((one) => !own.includes(one) && existsSync(scriptOf(one)))
  const changed = existsSync(scriptOf(place)) ? [scriptOf(place)] : []
  rmSync(scriptOf(place), { force: true })
  for (const one of [...own, place]) {
    // A global folder of hooks may still serve the guard of another repository.
    if (!others.some(({ hooksFolder }) => hooksFolder === one.hooksFolder))
      changed.push(...restoreHooks(one))
    rmSync(recordPath(userFolder, one), { force: true })
  }
  removeEmpty(join(userFolder, 'guards'))
  return changed
}

function restoreHooks({ hooksFolder, created }: GuardRecord): string[] {
  const changed: string[] = []
  for (const path of guardedHooks.map((name) => join(hooksFolder, name))) {
    const before = readHook(path)
    const after = before === undefined ? undefined : withoutGuard(before)
    if (after === before) continue
    if (after === undefined) rmSync(path)
    else writeFileSync(path, after, 'latin1')
    changed.push(path)
  }
  let folder = hooksFolder
  while (created !== undefined && folder.length >= created.length && removeEmpty(folder))
    folder = dirname(folder)
  return changed
}

function records(userFolder: string): GuardRecord[] {
  const folder = join(userFolder, 'guards')
  return (existsSync(folder) ? readdirSync(folder).sort() : []).flatMap((name) => {
    try {
      const record = JSON.parse(readFileSync(join(folder, name), 'utf8')) as GuardRecord
      const paths = [record.repository, record.gitFolder, record.hooksFolder, record.created ?? '']
      return paths.every((path) => typeof path === 'string') ? [record] : []
    } catch {
      // A damaged record must not keep the other guards from being removed.
      return []
    }
  })
}

/** A file for each guard, so that two commands at once lose no record. */
function recordPath(userFolder: string, { gitFolder, hooksFolder }: GuardPlace): string {
  const hash = createHash('sha256').update(`${gitFolder}\0${hooksFolder}`).digest('hex')
  return join(userFolder, 'guards', `${hash.slice(0, 16)}.json`)
}

function scriptOf({ gitFolder }: GuardPlace): string {
  return join(gitFolder, guardScriptName)
}

/** Latin-1 keeps every byte, whatever the encoding of the file is. */
function readHook(path: string): string | undefined {
  return existsSync(path) ? readFileSync(path, 'latin1') : undefined
}

function isEditable(path: string): boolean {
  const stats = lstatSync(path, { throwIfNoEntry: false })
  if (stats === undefined) return true
  return stats.isFile() && (process.platform === 'win32' || (stats.mode & 0o100) !== 0)
}

function removeEmpty(folder: string): boolean {
  try {
    rmdirSync(folder)
    return true
  } catch {
    return false
  }
}
