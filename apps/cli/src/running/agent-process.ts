// Finds out whether a process id belongs to the agent of a home. The id that an agent reports may
// mean another process here, for example if the agent runs in a container that shares the home.

import { readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { shellWord } from '@myelin/base'
import { outputOf } from '../doctor/probes.ts'

/** True only if this process is known to have the database of the home open. */
export async function holdsHome(pid: number, home: string): Promise<boolean> {
  if (!Number.isInteger(pid) || pid <= 0) return false
  const file = join(home, 'home.db')
  if (process.platform !== 'linux') {
    const listed = await outputOf('lsof', ['-t', '-a', '-p', String(pid), '--', file])
    return 'text' in listed && listed.text.trim() === String(pid)
  }
  const wanted = identityOf(file)
  try {
    const open = readdirSync(`/proc/${pid}/fd`).map((one) => identityOf(`/proc/${pid}/fd/${one}`))
    return wanted !== undefined && open.includes(wanted)
  } catch {
    return false
  }
}

/** A command of this system with which a person finds the process of a home. */
export function holderSearch(home: string): string {
  if (process.platform === 'win32') return 'tasklist /v'
  return `${process.platform === 'linux' ? 'fuser -v' : 'lsof'} ${shellWord(join(home, 'home.db'))}`
}

function identityOf(path: string): string | undefined {
  try {
    const { dev, ino } = statSync(path, { bigint: true })
    return `${dev} ${ino}`
  } catch {
    return undefined
  }
}
