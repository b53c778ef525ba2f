// Keeps the code that V8 has compiled for the scripts of the package, which is two fifths of the work of a short program.
// The cache of Node.js would take in the user's modules too, and it lacks every function that is compiled at its first call.
//
// The cache is code that runs, so it is only used in a folder that no other user can write or replace. Whatever fails here
// only costs time.

import type { Stats } from 'node:fs'
import type { Script } from 'node:vm'

// An import of these modules would load all that their getters hide.
const fs = process.getBuiltinModule('node:fs')
const { basename, dirname, join, resolve } = process.getBuiltinModule('node:path')
const vm = process.getBuiltinModule('node:vm')

/** A shorter script is compiled faster than its cache is read. */
const sourceBytesMin = 2000
/** An older file is written again, with the functions that were first called since. */
const renewalMs = 86_400_000
/** V8 drops the code that a longer program has not run for a while, so such a program writes nothing. */
const programMsMax = 60_000
/** The oldest files beyond this number are deleted. An installation has about 20. */
const filesMax = 200
const writableByOthers = 0o022
const passableByOthers = 0o011
const sticky = 0o1000

type Environment = Readonly<Record<string, string | undefined>>

export class CodeCache {
  readonly #folder: string | undefined
  /** By the path of its file in the cache. */
  readonly #scripts = new Map<string, Script>()
  readonly #startMs = Date.now()
  #isStale = false

  constructor(environment: Environment) {
    this.#folder = attempt(() => privateFolder(environment))
  }

  /** Whether `save` has anything to add. */
  get isStale(): boolean {
    return this.#isStale
  }

  /** The file has to be ASCII. `sourceOf` has to give the same for the same text. */
  compile(filename: string, sourceOf: (text: string) => string): Script {
    const source = sourceOf(fs.readFileSync(filename, 'latin1'))
    if (this.#folder === undefined || source.length < sourceBytesMin)
      return new vm.Script(source, { filename })
    // V8 compares only the length of the source. No edit of a file keeps its time of change.
    const { ino, ctimeMs } = fs.statSync(filename)
    const name = [basename(filename), ino, ctimeMs, process.version, process.arch].join('-')
    const path = join(this.#folder, name)
    const cachedData = attempt(() => this.#read(path))
    const script = new vm.Script(source, { filename, ...(cachedData && { cachedData }) })
    if (script.cachedDataRejected !== false) this.#isStale = true
    this.#scripts.set(path, script)
    return script
  }

  /** Call this when the scripts have done their work. */
  save(): void {
    const folder = this.#folder
    if (folder === undefined || Date.now() - this.#startMs > programMsMax) return
    attempt(() => {
      fs.accessSync(folder, fs.constants.W_OK)
      for (const [path, script] of this.#scripts) replaceFile(path, script.createCachedData())
      deleteOldest(folder)
    })
  }

  #read(path: string): Uint8Array | undefined {
    const info = fs.lstatSync(path, { throwIfNoEntry: false })
    if (!info?.isFile() || !isOwn(info) || (info.mode & writableByOthers) !== 0) return undefined
    if (Math.abs(this.#startMs - info.mtimeMs) > renewalMs) this.#isStale = true
    return fs.readFileSync(path)
  }
}

/** The user's own cache folder. A folder for temporary files would not do, as another user could have been there first. */
function cacheFolder(environment: Environment): string {
  const home = (): string => environment.HOME || process.getBuiltinModule('node:os').homedir()
  return environment.NODE_COMPILE_CACHE
    ? resolve(environment.NODE_COMPILE_CACHE)
    : resolve(environment.XDG_CACHE_HOME || join(home(), '.cache'), 'myelin', 'compiled')
}

/** Returns its path without links. Windows has no owners to compare, and cached code counts no coverage. */
function privateFolder(environment: Environment): string | undefined {
  const { NODE_DISABLE_COMPILE_CACHE: isOff, NODE_V8_COVERAGE: isCovered } = environment
  if (isOff || isCovered || process.geteuid === undefined) return undefined
  const folder = join(cacheFolder(environment), 'myelin-scripts')
  let existing = folder
  while (!fs.existsSync(existing)) existing = dirname(existing)
  if (existing !== folder) {
    // Under sudo, root would leave its folders in the home of the caller.
    if (!isOwn(fs.statSync(existing))) return undefined
    fs.mkdirSync(folder, { recursive: true, mode: 0o700 })
  }
  const real = fs.realpathSync.native(folder)
  return isPrivate(real) ? real : undefined
}

/** Whether only this user and root can write a folder, or replace it or one above it. */
function isPrivate(folder: string): boolean {
  const paths = [folder]
  for (let path = folder; path !== dirname(path); path = dirname(path)) paths.unshift(dirname(path))
  let isReachable = true
  return paths.every((path) => {
    const info = fs.lstatSync(path)
    const keepsEntries = path !== folder && (info.mode & sticky) !== 0
    // Many systems let the group write new folders, but let no other user through `~/.cache`.
    isReachable &&= (info.mode & passableByOthers) !== 0
    const isOpen = isReachable && (info.mode & writableByOthers) !== 0 && !keepsEntries
    return info.isDirectory() && (isOwn(info) || info.uid === 0) && !isOpen
  })
}

function isOwn({ uid }: Stats): boolean {
  return uid === process.geteuid?.()
}

/** V8 has no checksum, so a file gets its name only when all of it is on the disk. */
function replaceFile(path: string, bytes: Uint8Array): void {
  const temporary = `${path}.${process.pid}-${process.hrtime.bigint()}`
  try {
    fs.writeFileSync(temporary, bytes, { flag: 'wx', mode: 0o600, flush: true })
    fs.renameSync(temporary, path)
  } finally {
    fs.rmSync(temporary, { force: true })
  }
}

function deleteOldest(folder: string): void {
  const paths = fs.readdirSync(folder).map((name) => join(folder, name))
  if (paths.length <= filesMax) return
  const files = paths.map((path) => ({ path, writtenMs: fs.lstatSync(path).mtimeMs }))
  files.sort((one, other) => other.writtenMs - one.writtenMs)
  for (const { path } of files.slice(filesMax)) fs.rmSync(path, { force: true })
}

function attempt<Value>(step: () => Value): Value | undefined {
  try {
    return step()
  } catch {
    return undefined
  }
}
