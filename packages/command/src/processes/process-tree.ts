// A command and its descendants, wherever they have moved. Not for Windows.
//
// A process belongs to the tree if it is in the command's session or process group, if its parent
// belongs to it, or if it once did. A daemon has none of these ties, so on Linux it is known by a mark
// that it inherits twice: as a variable, which `env -i` and a new process title remove, and as an
// open file, which some programs close.

import { spawnSync } from 'node:child_process'
import { closeSync, openSync, readdirSync, readFileSync, readlinkSync, unlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'

/** Without the first character, a `myelin` inside the command would take it for a setting. */
export const markVariable = '_MYELIN_COMMAND'
/** Above those that shell scripts can name, and those that shells take for themselves. */
export const markDescriptor = 19

/** A daemon may fork and exit while the table is read, so new entries are read too, this often. */
const listingsMax = 4
const psMsMax = 5000
const psColumns = ['pid', 'ppid', 'pgid', 'state', 'lstart'].flatMap((name) => ['-o', `${name}=`])
/** The pause between two looks at processes that should end doubles up to the second, in ms. */
const lookMsMin = 10
const lookMsMax = 200
/** A process may fork just before its KILL, and one that waits for a disk outlasts it. */
const killsMax = 10
/** How long a process that still computes gets to leave the session of a command that has ended, in ms. */
const detachMsMax = 500

/** What a tree needs of the operating system. What is gone or forbidden gives undefined or false. */
export interface ProcessSystem {
  hasProc(): boolean
  listProc(): readonly string[] | undefined
  readFile(path: string): string | undefined
  readLink(path: string): string | undefined
  /** Returns a row with `psColumns` for each process. */
  ps(): string
  kill(target: number, signal: NodeJS.Signals | 0): boolean
  monotonicMs(): number
  delay(ms: number): Promise<void>
}

const ownSystem: ProcessSystem = {
  hasProc,
  listProc: () => orNothing(() => readdirSync('/proc')),
  readFile: (path) => orNothing(() => readFileSync(path, 'utf8')),
  readLink: (path) => orNothing(() => readlinkSync(path)),
  ps: () => `${spawnSync('/bin/ps', ['-A', ...psColumns], { env: {}, timeout: psMsMax }).stdout}`,
  kill: (target, signal) => orNothing(() => process.kill(target, signal)) === true,
  monotonicMs: () => performance.now(),
  delay,
}

interface Process {
  readonly pid: number
  readonly parent: number
  readonly group: number
  readonly session?: number
  /** The letter of ps(1). */
  readonly state: string
  /** Tells it from a later process with the same id. */
  readonly start: number
}

export class ProcessTree {
  readonly #root: number
  readonly #mark: string
  readonly #system: ProcessSystem
  /** Undefined without /proc. */
  readonly #start: number | undefined
  #known = new Map<number, Process>()
  /** Whether an unrelated process has got the id of the command. */
  #isRootReused = false
  /** The sessions that end with the command although daemons are spared. */
  readonly #attached = new Set<number>()
  /** Set by `spareDaemons`. */
  #isOutputOpen: (() => boolean) | undefined

  /** `root` leads a session, and has not been waited for. */
  constructor(root: number, mark: string, system: ProcessSystem = ownSystem) {
    this.#root = root
    this.#attached.add(root)
    this.#mark = mark
    this.#system = system
    this.#start = system.hasProc() ? readProcess(system, root)?.start : undefined
  }

  /** Whether one of its processes computes or waits for a disk. */
  isBusy(): boolean {
    return this.#members().some(isBusy)
  }

  /**
   * Takes the processes that have a session of their own out of the tree, unless they hold the output
   * of the command. One that the command has started last may not have called setsid(2) yet. Resolves
   * to false if a process that has left the command's process group stays in the tree.
   */
  async spareDaemons(isOutputOpen: () => boolean): Promise<boolean> {
    this.#isOutputOpen = isOutputOpen
    const endMs = this.#system.monotonicMs() + detachMsMax
    for (; ; await this.#system.delay(lookMsMin)) {
      const members = this.#members()
      if (!members.some(isBusy) || this.#system.monotonicMs() >= endMs)
        return members.every(({ group }) => group === this.#root)
    }
  }

  /** Sends TERM, and KILL after the grace. */
  async end(graceMs: number): Promise<void> {
    if (!this.signal('SIGTERM')) return
    const system = this.#system
    const endMs = system.monotonicMs() + graceMs
    for (let lookMs = lookMsMin; system.monotonicMs() < endMs; lookMs *= 2) {
      await system.delay(Math.min(lookMs, lookMsMax))
      if (!this.signal(0)) return
    }
    for (let kills = 0; kills < killsMax && this.signal('SIGKILL'); kills += 1)
      await system.delay(lookMsMin)
  }

  /** Signals each process once. Returns false if none is left that this one may signal. */
  signal(signal: NodeJS.Signals | 0): boolean {
    const targets = this.#members().map(({ pid, group }) => (group === this.#root ? -group : pid))
    if (this.#start === undefined) targets.push(-this.#root)
    return [...new Set(targets)].filter((target) => this.#system.kill(target, signal)).length > 0
  }

  #members(): readonly Process[] {
    const table = this.#table()
    this.#isRootReused ||= table.some(
      ({ pid, start }) => pid === this.#root && start !== (this.#start ?? start),
    )
    const children = Map.groupBy(table, ({ parent }) => parent)
    const members = new Set(table.filter((one) => this.#isTied(one)))
    for (const { pid } of members) for (const child of children.get(pid) ?? []) members.add(child)
    this.#known = new Map(Array.from(members, (one) => [one.pid, one]))
    // In a container, there may be no process that collects orphans.
    const living = [...members].filter(({ state }) => state !== 'Z')
    return this.#isOutputOpen ? this.#withoutDaemons(living, this.#isOutputOpen()) : living
  }

  #withoutDaemons(members: readonly Process[], isOutputOpen: boolean): readonly Process[] {
    for (const one of isOutputOpen ? members : []) {
      // A daemon may have given its children sockets of its own.
      const parent = this.#known.get(one.parent)
      const isFirst = parent === undefined || sessionOf(parent) === this.#root
      if (isFirst && this.#writesToSocket(one)) this.#attached.add(sessionOf(one))
    }
    return members.filter((one) => this.#attached.has(sessionOf(one)))
  }

  /** The pipes of a child of Node.js are sockets. */
  #writesToSocket({ pid }: Process): boolean {
    return [1, 2].some((fd) =>
      this.#system.readLink(`/proc/${pid}/fd/${fd}`)?.startsWith('socket:'),
    )
  }

  #table(): readonly Process[] {
    if (this.#start !== undefined) return readProc(this.#system, this.#start)
    return this.#known.size > 0 || this.#system.kill(-this.#root, 0)
      ? parsePs(this.#system.ps())
      : []
  }

  #isTied({ pid, group, session, start }: Process): boolean {
    if (!this.#isRootReused && (group === this.#root || session === this.#root)) return true
    if (this.#known.get(pid)?.start === start) return true
    if (this.#start === undefined) return false
    return [
      () => this.#system.readLink(`/proc/${pid}/fd/${markDescriptor}`),
      () => this.#system.readFile(`/proc/${pid}/environ`),
    ].some((read) => read()?.includes(this.#mark))
  }
}

function isBusy({ state }: Process): boolean {
  return 'RDU'.includes(state)
}

/** ps(1) has no portable column for the session. */
function sessionOf({ session, group }: Process): number {
  return session ?? group
}

/** Whether there is a /proc, and its ids are not those of another namespace. */
export function hasProc(): boolean {
  if (process.platform !== 'linux') return false
  return orNothing(() => readlinkSync('/proc/self')) === `${process.pid}`
}

/** Opens a deleted file that is named after the mark, if that is possible and of use. */
export function openMark(mark: string): (Disposable & { readonly fd: number }) | undefined {
  const path = join(tmpdir(), mark)
  const fd = hasProc() ? orNothing(() => openSync(path, 'wx', 0o600)) : undefined
  if (fd === undefined) return undefined
  orNothing(() => unlinkSync(path))
  return { fd, [Symbol.dispose]: () => closeSync(fd) }
}

function readProc(system: ProcessSystem, startMin: number): readonly Process[] {
  const read = new Map<number, Process | undefined>()
  for (let listing = 0; listing < listingsMax; listing += 1) {
    const listed = system.listProc() ?? []
    const unread = listed.map(Number).filter((pid) => pid > 0 && !read.has(pid))
    if (unread.length === 0) break
    for (const pid of unread) read.set(pid, readProcess(system, pid))
  }
  return [...read.values()].flatMap((one) => (one && one.start >= startMin ? [one] : []))
}

/** proc_pid_stat(5). The name before these fields can contain anything. */
function readProcess(system: ProcessSystem, pid: number): Process | undefined {
  const line = system.readFile(`/proc/${pid}/stat`)
  if (!line) return undefined
  const [state = '', ...fields] = line.slice(line.lastIndexOf(')') + 2).split(' ', 20)
  const [parent = 0, group = 0, session = 0] = fields.map(Number)
  // A process whose first thread has ended is shown as a zombie.
  const livesOn = state === 'Z' && Number(fields[16]) > 1
  return { pid, parent, group, session, state: livesOn ? 'S' : state, start: Number(fields[18]) }
}

function parsePs(output: string): readonly Process[] {
  const rows = output.matchAll(/^ *(\d+) +(\d+) +(\d+) +(\S)\S* +(.*)$/gm)
  return Array.from(rows, ([, pid, parent, group, state = '', start = '']) => ({
    pid: Number(pid),
    parent: Number(parent),
    group: Number(group),
    state,
    start: Date.parse(start),
  }))
}

/** A process can end at any moment, or belong to another user. */
function orNothing<Value>(work: () => Value): Value | undefined {
  try {
    return work()
  } catch {
    return undefined
  }
}
