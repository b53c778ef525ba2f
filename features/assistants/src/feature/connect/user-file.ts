// Reads and writes a file that belongs to someone else. It keeps its mode, its owner and the links that
// lead to it, and a reader sees either the old or the new text. Synchronous, so that next to no time
// passes between the last look at the file and its replacement.

import { randomBytes } from 'node:crypto'
import * as fs from 'node:fs'
import { dirname, resolve } from 'node:path'
import { CliError } from '@myelin/command'

/** As many links as Linux follows. */
const linksMax = 40

/** Undefined if there is no file. Throws `CLI_INPUT` for one that could not be written back as it is. */
export function readUserFile(path: string): string | undefined {
  const stats = fs.statSync(path, { throwIfNoEntry: false })
  if (stats === undefined) return undefined
  if (!stats.isFile()) throw new CliError('CLI_INPUT', 'it is not a file')
  const bytes = fs.readFileSync(path)
  const text = bytes.toString('utf8')
  if (text.includes('\0') || !bytes.equals(Buffer.from(text)))
    throw new CliError('CLI_INPUT', 'it is not saved as UTF-8')
  return text
}

/** Throws if the file is read-only, or if no file can be created beside it. */
export function requireWritable(path: string): void {
  const stats = fs.statSync(path, { throwIfNoEntry: false })
  // A rename would replace it all the same, and so would root.
  if (stats !== undefined && (stats.mode & 0o222) === 0)
    throw new CliError('CLI_INPUT', 'it is read-only')
  if (stats !== undefined) fs.accessSync(path, fs.constants.W_OK)
  fs.accessSync(dirname(missingFolders(path).at(-1) ?? path), fs.constants.W_OK)
}

/** The folders above a path that do not exist, innermost first. */
export function missingFolders(path: string): string[] {
  const folder = dirname(path)
  return folder === path || fs.existsSync(folder) ? [] : [folder, ...missingFolders(folder)]
}

export interface UserWrite {
  /** Undefined deletes the file. */
  readonly after: string | undefined
  /** What the file is expected to hold. */
  readonly before: string | undefined
  /** The file whose mode and owner it gets; by default itself. */
  readonly like?: string
}

/** Returns false, and changes nothing, if the file does not hold what was expected. */
export function writeUserFile(path: string, { before, after, like = path }: UserWrite): boolean {
  // The file may be a link into a repository of configurations.
  const target = targetOf(path)
  const isAsExpected = () => readUserFile(target) === before
  if (after === undefined) {
    if (!isAsExpected()) return false
    fs.rmSync(target, { force: true })
    return true
  }
  const stats = fs.statSync(like, { throwIfNoEntry: false })
  const temporary = `${target}.${randomBytes(6).toString('hex')}.tmp`
  const writeInPlace = () => {
    if (!isAsExpected()) return false
    fs.writeFileSync(target, after, { flush: true, mode: 0o600 })
    return true
  }
  if (like === path && (stats?.nlink ?? 1) > 1) return writeInPlace()
  fs.mkdirSync(dirname(target), { recursive: true, mode: 0o700 })
  try {
    fs.writeFileSync(temporary, after, { flag: 'wx', mode: 0o600, flush: true })
    if (stats !== undefined) takeOver(temporary, stats)
    if (!isAsExpected()) return false
    fs.renameSync(temporary, target)
    return true
  } catch (error) {
    // A file that is mounted into a container, or whose owner is another user, cannot be replaced.
    const { code = '' } = error as NodeJS.ErrnoException
    if (['EBUSY', 'EXDEV', 'EPERM', 'EACCES'].includes(code)) return writeInPlace()
    throw error
  } finally {
    fs.rmSync(temporary, { force: true })
  }
}

/** Does nothing to a folder that holds something. */
export function removeEmptyFolder(path: string): void {
  try {
    fs.rmdirSync(path)
  } catch {
    // Then it is in use, or gone already.
  }
}

function takeOver(path: string, { uid, gid, mode }: fs.Stats): void {
  const own = fs.statSync(path)
  if (own.uid !== uid || own.gid !== gid) fs.chownSync(path, uid, gid)
  fs.chmodSync(path, mode & 0o7777)
}

/** Also of a link whose target does not exist yet. */
function targetOf(path: string): string {
  let target = path
  for (let count = 0; count < linksMax; count += 1) {
    if (!fs.lstatSync(target, { throwIfNoEntry: false })?.isSymbolicLink()) break
    target = resolve(fs.realpathSync(dirname(target)), fs.readlinkSync(target))
  }
  return target
}
