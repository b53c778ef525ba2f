// Checks which users can write a file. In a folder that several users share, a file may be a trap:
// a configuration can name libraries to load, and a socket can pretend to belong to this agent. So
// a file is only trusted if no user except this one and root can have written it or put it there.
// Windows has no such permissions, so every file is trusted there.

import type { Stats } from 'node:fs'
import { access, constants, lstat, readFile, realpath, stat } from 'node:fs/promises'
import { dirname, resolve } from 'node:path'
import { shellWord } from '@myelin/base'

/** Another user who can write a file, and how to change that. */
export interface ForeignWriter {
  /** Says who can write, such as `belongs to uid 1001 (mode 644)`. The text follows the path. */
  readonly problem: string
  /** A shell command that corrects it. */
  readonly mend: string
  /** Set if the file or its folder belongs to that user. */
  readonly ownerUid?: number
}

/** Options for checking a file. */
export interface FileOwnerOptions {
  /** The user to whom the file should belong. The default is that of this process. */
  readonly uid?: number | undefined
  /** Whether this process runs in a container. By default this is detected. */
  readonly isContained?: boolean | undefined
}

interface Judge {
  readonly uid: number
  /** The device of the container's own files; undefined outside of containers. */
  readonly device: number | undefined
}

/** In such a folder, users can only remove and rename their own files. */
const stickyMode = 0o1000

/** The groups of root's own files, and on macOS the one whose members may become root. */
const rootGroups = process.platform === 'darwin' ? [0, 80] : [0]

/**
 * Returns the user, other than this one and root, who can write a file or folder, or replace it in
 * its parent folder. Undefined if there is none. Throws the system's error if the file does not exist.
 */
export async function foreignWriterOf(
  path: string,
  options: FileOwnerOptions = {},
): Promise<ForeignWriter | undefined> {
  const { uid = process.getuid?.() } = options
  if (uid === undefined) return undefined
  const isContained = options.isContained ?? (await isInContainer())
  const judge = { uid, device: isContained ? (await stat('/')).dev : undefined }
  const asked = resolve(path)
  const real = await realpath(asked)
  const link = await lstat(asked)
  // A link in a shared folder chooses among our own files which one is obeyed.
  if (link.isSymbolicLink() && !isOurs(link, judge)) return foreignOwner(asked, link, judge, '-h ')
  let found = await writerOf(real, await stat(real), judge)
  for (const folder of new Set([dirname(real), dirname(asked)]))
    found ??= await replacerIn(folder, judge)
  return found
}

async function writerOf(
  path: string,
  info: Stats,
  judge: Judge,
): Promise<ForeignWriter | undefined> {
  if (!isOurs(info, judge)) return foreignOwner(path, info, judge)
  if (!(await isWritableByOthers(path, info, judge))) return undefined
  const problem = `can be written by others (${ownerOf(info)})`
  return { problem, mend: `chmod go-w ${shellWord(path)}` }
}

/** A user who can write a folder can replace the files in it, unless it is sticky like /tmp. */
async function replacerIn(folder: string, judge: Judge): Promise<ForeignWriter | undefined> {
  const info = await stat(folder)
  if ((info.mode & stickyMode) !== 0 && isOurs(info, judge)) return undefined
  const found = await writerOf(folder, info, judge)
  return found && { ...found, problem: `lies in ${shellWord(folder)}, which ${found.problem}` }
}

/** In a container, what is mounted into it was chosen by the one who runs it, and has any uid. */
function isOurs({ uid, dev }: Stats, judge: Judge): boolean {
  return uid === judge.uid || uid === 0 || isMounted(dev, judge)
}

function isMounted(device: number, judge: Judge): boolean {
  return judge.device !== undefined && device !== judge.device
}

async function isWritableByOthers(path: string, info: Stats, judge: Judge): Promise<boolean> {
  const { mode, gid, uid, dev } = info
  const isOpenToAll = (mode & 0o002) !== 0
  const isOpenToGroup = (mode & 0o020) !== 0 && !isMounted(dev, judge)
  if (!isOpenToAll && !(isOpenToGroup && !(await isGroupOf(gid, uid)))) return false
  // Volumes of Kubernetes are open to all and mounted read-only.
  return await access(path, constants.W_OK).then(
    () => true,
    (error: NodeJS.ErrnoException) => error.code !== 'EROFS',
  )
}

/** Many systems give each user a group of the same name, and let new files be written by it. */
async function isGroupOf(gid: number, uid: number): Promise<boolean> {
  if (rootGroups.includes(gid)) return true
  const [groups, users] = await Promise.all(['/etc/group', '/etc/passwd'].map(entriesOf))
  const name = users?.find(([, , id]) => Number(id) === uid)?.[0]
  const group = groups?.find(([, , id]) => Number(id) === gid)
  if (name === undefined || group?.[0] !== name) return false
  const members = (group[3] ?? '').split(',').filter((member) => member !== '')
  const others = users?.filter(([, , id, main]) => Number(main) === gid && Number(id) !== uid)
  return members.every((member) => member === name) && others?.length === 0
}

async function entriesOf(path: string): Promise<string[][]> {
  const text = await readFile(path, 'utf8').catch(() => '')
  return text.split('\n').map((line) => line.split(':'))
}

async function isInContainer(): Promise<boolean> {
  if (process.env.KUBERNETES_SERVICE_HOST !== undefined) return true
  const marks = ['/.dockerenv', '/run/.containerenv'].map((path) => access(path))
  return await Promise.any(marks).then(
    () => true,
    () => false,
  )
}

function foreignOwner(path: string, info: Stats, judge: Judge, option = ''): ForeignWriter {
  const problem = `belongs to another user (${ownerOf(info)})`
  return { problem, mend: `chown ${option}${judge.uid} ${shellWord(path)}`, ownerUid: info.uid }
}

function ownerOf({ uid, gid, mode }: Stats): string {
  return `uid ${uid}, gid ${gid}, mode ${(mode & 0o7777).toString(8)}`
}
