// Makes sure that only one process does a task, such as creating the key of an issuer. The register
// says which process does it. If that process dies, another one can take over at once, and if it
// hangs, after a while. The processes of other members cannot be seen, so their claims have to expire.

import { randomUUID } from 'node:crypto'
import { isProcessRunning, processStart } from '@myelin/base/system'
import { makingMsMax } from '../limits.ts'
import type { CertificateRegister } from './certificate-register.ts'

/**
 * The claims of this process. An unknown claim with the same process id belongs to another process,
 * because in containers all may have the same id.
 */
const own = new Set<string>()

/** Returns false if another process is doing it. */
export function claimWork(
  register: CertificateRegister,
  work: string,
  nowMs: number,
): Promise<boolean> {
  return register.write(() => {
    const [until = '0', pid = '0', id = '', start, replica] =
      register.setting(nameOf(work))?.split(' ') ?? []
    const { replicaId } = register
    const isHeld = replica !== replicaId || isAlive(Number(pid), id, start)
    if (nowMs < Number(until) && isHeld) return false
    const claim = randomUUID()
    own.add(claim)
    const text = `${Math.floor(nowMs + makingMsMax)} ${process.pid} ${claim} ${processStart()}`
    register.set(nameOf(work), replicaId === undefined ? text : `${text} ${replicaId}`)
    return true
  })
}

/** Call this inside `write`. */
export function releaseWork(register: CertificateRegister, work: string): void {
  const claim = register.setting(nameOf(work))?.split(' ')[2] ?? ''
  register.afterCommit(() => own.delete(claim))
  register.run('DELETE FROM settings WHERE name = ?', nameOf(work))
}

const nameOf = (work: string): string => `claim ${work}`

function isAlive(pid: number, id: string, start: string | undefined): boolean {
  return pid === process.pid ? own.has(id) : isProcessRunning(pid, start)
}
