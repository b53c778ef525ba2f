// What a process inherits besides its variables. A share runs in the agent, which may have been started
// in another way than the owner's command. Some of it is carried over, and the rest is compared.

import { existsSync, readFileSync, readlinkSync, statSync } from 'node:fs'
import { stat } from 'node:fs/promises'
import { availableParallelism, getPriority } from 'node:os'
import { dirname, join } from 'node:path'

export interface Carried {
  readonly umask?: number | undefined
  /** The nice value. */
  readonly priority?: number | undefined
  /** Certificates in PEM that the command trusts beyond those of Node.js. */
  readonly authorities?: readonly string[] | undefined
}

/** By what a warning calls them. A text has to be the same in the agent, and a number no higher. */
export type Confinement = Readonly<Record<string, string | number>>

const namespaces = { net: 'network', mnt: 'mount', pid: 'process', user: 'user', ipc: 'IPC' }
const resourceLimits = ['cpu time', 'file size', 'data size', 'address space', 'processes']
/** Shells and services differ in their limit of open files, which matters only below this. */
const manyFiles = 65_536
const unlimited = Number.MAX_SAFE_INTEGER
const nicePrograms = ['/usr/bin/nice', '/bin/nice']

export function ownUmask(): number | undefined {
  if (process.platform === 'win32') return undefined
  // `process.umask()` sets it twice, while other threads may create files.
  const written = /^Umask:\s*(\d+)/m.exec(read('/proc/self/status'))?.[1]
  return written === undefined ? process.umask() : Number.parseInt(written, 8)
}

/** A file that says what to run must be this user's alone. */
export async function canOthersChange(path: string): Promise<boolean> {
  const uid = process.geteuid?.()
  if (uid === undefined) return false
  const { uid: owner, mode } = await stat(path)
  return owner !== uid || (mode & 0o022) !== 0
}

/** The words that start a command with this umask and priority, as far as this process can give them. */
export function surrounded(command: readonly string[], { umask, priority }: Carried): string[] {
  if (process.platform === 'win32') return [...command]
  const nice = nicePrograms.find((path) => existsSync(path))
  const increment = (priority ?? Number.NEGATIVE_INFINITY) - getPriority()
  const isOtherMask = umask !== undefined && umask !== ownUmask()
  return [
    ...(nice !== undefined && increment > 0 ? [nice, '-n', `${increment}`] : []),
    ...(isOtherMask ? ['/bin/sh', '-c', `umask ${umask.toString(8)} && exec "$@"`, 'sh'] : []),
    ...command,
  ]
}

/** What `surrounded` cannot give. */
export function lostPriority({ priority }: Carried): string[] {
  if (priority === undefined || priority === getPriority()) return []
  const canLower = process.platform !== 'win32' && nicePrograms.some((path) => existsSync(path))
  return canLower && priority > getPriority() ? [] : ['priority']
}

/** The names of what confines the command and not this other process. What either does not know is left out. */
export function lostConfinement(command: Confinement, other: Confinement): string[] {
  return Object.keys(command).filter((name) => {
    const [wanted, found] = [command[name], other[name]]
    if (found === undefined) return false
    return typeof wanted === 'number' ? Number(found) > wanted : found !== wanted
  })
}

export function lostWarning(isServer: boolean, lost: readonly string[]): string {
  const what = `does not get these surroundings of this command: ${lost.join(', ')}`
  return isServer
    ? `the agent starts the server, which ${what}; to confine the server, put that command after --`
    : `this runs in the agent, which ${what}`
}

/** Of this process, or of another one. Without /proc, only the user of this one is known. */
export function confinementOf(pid: number | 'self' = 'self'): Confinement {
  const folder = `/proc/${pid}`
  const status = read(`${folder}/status`)
  const user = [process.geteuid?.(), process.getegid?.(), process.getgroups?.().sort()].join()
  if (status === '') return pid === 'self' ? { 'user and groups': user } : {}
  const field = (name: string) => new RegExp(`^${name}:\\t*(.*)$`, 'm').exec(status)?.[1] ?? ''
  const limits = read(`${folder}/limits`)
  const limit = (name: string) =>
    Number(new RegExp(`^Max ${name} +(\\d+)`, 'm').exec(limits)?.[1] ?? unlimited)
  const found: Record<string, string | number | undefined> = {
    'user and groups': [
      field('Uid'),
      field('Gid'),
      field('Groups'),
      read(`${folder}/uid_map`),
    ].join(),
    'root folder': attempt(() => `${statSync(`${folder}/root/`).ino}`),
    'security label': read(`${folder}/attr/current`),
    'scheduling policy': read(`${folder}/stat`).split(') ').at(-1)?.split(' ')[38],
    'choice of processors': bitsIn(field('Cpus_allowed')) || availableParallelism(),
    capabilities: bitsIn(field('CapBnd')) + bitsIn(field('CapEff')),
    'ban on new privileges': -Number(field('NoNewPrivs')),
    'seccomp filters': -Number(field('Seccomp_filters') || field('Seccomp')),
    'limit of open files': Math.min(limit('open files'), manyFiles),
    'limit of memory': groupLimit(folder, 'memory.max'),
    'limit of processor use': groupLimit(folder, 'cpu.max'),
  }
  for (const [name, title] of Object.entries(namespaces))
    found[`${title} namespace`] = attempt(() => readlinkSync(`${folder}/ns/${name}`))
  for (const name of resourceLimits) found[`limit of ${name}`] = limit(name)
  return Object.fromEntries(
    Object.entries(found).filter(([, value]) => value !== undefined),
  ) as Confinement
}

/** The lowest limit of the control group and its parents. That of processors is a quota and a period. */
function groupLimit(folder: string, file: string): number {
  let lowest = unlimited
  const own = /^0::(\/.*)$/m.exec(read(`${folder}/cgroup`))?.[1] ?? '/'
  for (let group = own, below = ''; group !== below; [below, group] = [group, dirname(group)]) {
    const [amount, period = '1'] = read(join('/sys/fs/cgroup', group, file)).split(' ')
    lowest = Math.min(lowest, Number(amount) / Number(period) || unlimited)
  }
  return lowest
}

function bitsIn(mask: string): number {
  return BigInt(`0x0${mask.replaceAll(',', '')}`)
    .toString(2)
    .replaceAll('0', '').length
}

function read(path: string): string {
  return attempt(() => readFileSync(path, 'utf8').trim()) ?? ''
}

function attempt(get: () => string): string | undefined {
  try {
    return get()
  } catch {
    return undefined
  }
}
