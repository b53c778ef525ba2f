// Whether a process still runs. Its id alone does not say so: a process that has ended keeps it until
// its parent collects it, in a container maybe for ever, and afterwards another process can get it.

import { readFileSync } from 'node:fs'

/** The place of `starttime` after the name in /proc/PID/stat (proc_pid_stat(5)). */
const startField = 19
const psMsMax = 2000

/** Digits that tell a process from later ones with its id. Empty unless the system is Linux. */
export function processStart(pid: number = process.pid): string {
  return statOf(pid)?.[startField] ?? ''
}

/** `start` is what `processStart` said of the process. In doubt, a process that exists runs. */
export function isProcessRunning(pid: number, start = ''): boolean {
  // Other numbers stand for groups of processes.
  if (!Number.isInteger(pid) || pid <= 0) return false
  const stat = statOf(pid)
  try {
    process.kill(pid, 0)
  } catch (error) {
    // EPERM means that it is the process of another user.
    if ((error as NodeJS.ErrnoException).code !== 'EPERM') return false
  }
  if (stat !== undefined && start !== '' && stat[startField] !== start) return false
  return !/^[ZX]/.test(stat?.[0] ?? stateByPs(pid))
}

function statOf(pid: number): readonly string[] | undefined {
  if (process.platform !== 'linux') return undefined
  try {
    const text = readFileSync(`/proc/${pid}/stat`, 'latin1')
    // The name may have spaces and brackets.
    return text.slice(text.lastIndexOf(')') + 2).split(' ')
  } catch {
    return undefined
  }
}

function stateByPs(pid: number): string {
  if (process.platform === 'linux' || process.platform === 'win32') return ''
  const { spawnSync } = process.getBuiltinModule('node:child_process')
  const options = { encoding: 'utf8', timeout: psMsMax } as const
  return spawnSync('ps', ['-o', 'stat=', '-p', `${pid}`], options).stdout?.trim() ?? ''
}
