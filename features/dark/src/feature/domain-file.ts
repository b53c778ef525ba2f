// Who may call a dark domain: the file beside its keys. The key of a caller follows from the key of the domain and
// the caller's number, so the file has no secret. One process at a time may change it.

import { join } from 'node:path'
import { type Random, type Store, utf8Decode, utf8Encode } from '@myelin/base'
import { isolationFileName, NodeError, peerFault, quoted } from '@myelin/feature'
import { lockBeside } from '@myelin/storage'
import { darkCallersMax } from '../limits.ts'

type Numbers = Readonly<Record<string, number>>

export interface DomainFile {
  readonly isPrivate: boolean
  readonly roles: readonly string[]
  /** The number of a revoked caller is negative. */
  readonly callers: Numbers
  /** The numbers that a restore holds back. They are revoked in `callers`, which is all that version 0.1 reads. */
  readonly held?: Numbers
}

/** Throws `NODE_FEATURE` while another process has the domain open. */
export function lockDomain(home: string): Disposable {
  const message = `the dark domain in ${home} is open already; use it through the running agent, or stop that`
  const inUse = (cause: unknown) => new NodeError('NODE_FEATURE', message, { cause })
  return lockBeside(join(home, isolationFileName), inUse)
}

export async function readDomainFile(store: Store): Promise<Partial<DomainFile>> {
  const bytes = await store.get(isolationFileName)
  if (bytes === undefined) return {}
  try {
    return { ...(JSON.parse(utf8Decode(bytes) ?? '') as DomainFile) }
  } catch (cause) {
    const message = `${isolationFileName} is damaged; delete it, which makes the domain private, and invite its callers again`
    throw new NodeError('NODE_HOME', message, { cause, kind: 'usage' })
  }
}

export function writeDomainFile(store: Store, file: Partial<DomainFile>): Promise<void> {
  return store.put(isolationFileName, utf8Encode(`${JSON.stringify(file, undefined, 2)}\n`))
}

/** The part of the file that changes. */
export type Callers = Partial<Pick<DomainFile, 'callers' | 'held'>>

export function callersIn({ callers = {} }: Callers): readonly string[] {
  return Object.entries(callers).flatMap(([name, number]) => (number > 0 ? [name] : []))
}

export function heldIn({ held = {} }: Callers): readonly string[] {
  return Object.keys(held)
}

/** The number is random: a counter would go back in a restore, and make a revoked key again. */
export function invited(file: Callers, caller: string, random: Random): Callers {
  if (callersIn(file).includes(caller)) return file
  const { buffer, byteOffset } = random.fill(new Uint8Array(8))
  const number = 2 ** 48 + Number(new DataView(buffer, byteOffset).getBigUint64(0) >> 16n)
  return requireRoom(withNumber(file, caller, number))
}

export function revoked(file: Callers, caller: string): Callers {
  if (![...callersIn(file), ...heldIn(file)].includes(caller))
    throw peerFault(`"${caller}" has no key for this domain`)
  return withNumber(file, caller, -Math.abs(file.callers?.[caller] ?? 1))
}

export function heldBack(file: Callers): Callers {
  const numbers = Object.entries(file.callers ?? {})
  return {
    callers: Object.fromEntries(numbers.map(([name, number]) => [name, -Math.abs(number)])),
    held: { ...file.held, ...Object.fromEntries(numbers.filter(([, number]) => number > 0)) },
  }
}

/** Without a name, it confirms all that are held back. */
export function confirmed(file: Callers, caller: string | undefined): Callers {
  const held = Object.entries(file.held ?? {}).filter(([name]) => name === (caller ?? name))
  if (caller !== undefined && held.length === 0)
    throw peerFault(`no key of ${quoted(caller)} is held back`)
  return requireRoom(held.reduce((next, [name, number]) => withNumber(next, name, number), file))
}

function withNumber({ callers, held = {} }: Callers, caller: string, number: number): Callers {
  const others = Object.entries(held).filter(([name]) => name !== caller)
  return { callers: { ...callers, [caller]: number }, held: Object.fromEntries(others) }
}

function requireRoom(file: Callers): Callers {
  if (callersIn(file).length <= darkCallersMax) return file
  throw peerFault(`a domain can have ${darkCallersMax} callers; revoke one first`)
}
