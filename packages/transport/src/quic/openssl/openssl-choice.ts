// Chooses the OpenSSL for QUIC. Node.js itself does not use this part of its library, so fixes for
// it reach Node.js late. A version counts only if it contains those for CVE-2026-95691 and the
// others of the same release, with which a peer could read freed memory or exhaust a process.

import { isError } from '@myelin/base'
import { loadNodeFfi, type NodeFfi } from '@myelin/base/system'
import { TransportError } from '../../errors.ts'
import { type OpensslCalls, opensslCalls } from './openssl-calls.ts'

/** The first patch of each branch that has the fixes. Branches after the last one have them too. */
const fixedPatches: ReadonlyMap<string, number> = new Map([
  ['3.5', 10],
  ['4.0', 4],
  ['4.1', 1],
])
const lastBranch = [4, 1] as const

/** What the system's loader finds by itself. The newest is tried first. */
const systemFiles = ['libssl.so.4', 'libssl.so.3']

// From dlfcn.h of Linux. With RTLD_DEEPBIND the library finds its own functions before those of the
// same name that Node.js exports.
const [bindNow, deepBind] = [2, 8] as const

/** Whether QUIC of this version may be exposed to strangers. */
export function hasQuicFixes(version: string): boolean {
  const [, major, minor, patch] = /^(\d+)\.(\d+)\.(\d+)(?![-\w])/.exec(version) ?? []
  if (major === undefined) return false
  const first = fixedPatches.get(`${major}.${minor}`)
  if (first !== undefined) return Number(patch) >= first
  const [lastMajor, lastMinor] = lastBranch
  return Number(major) > lastMajor || (Number(major) === lastMajor && Number(minor) > lastMinor)
}

/** An OpenSSL with QUIC. */
export interface QuicOpenssl {
  readonly calls: OpensslCalls
  readonly version: string
  /** The file, or undefined for the library inside Node.js. */
  readonly file?: string
}

/** The choice, or the reasons why there is none. */
export type OpensslChoice =
  | { readonly openssl: QuicOpenssl }
  | { readonly openssl?: undefined; readonly reasons: readonly string[] }

const choices = new Map<string, OpensslChoice>()

/**
 * Looks at the given file alone, or at the library inside Node.js and then at those of the system.
 * A library that was loaded stays loaded, so each answer is remembered.
 */
export function chooseOpenssl(file?: string): OpensslChoice {
  const known = choices.get(file ?? '')
  if (known !== undefined) return known
  const choice = choose(file)
  choices.set(file ?? '', choice)
  return choice
}

/** Takes the library inside Node.js whatever its version: for tests, which trust their peers. */
export function ownOpenssl(): QuicOpenssl | undefined {
  const ffi = loadNodeFfi()
  const { openssl: version = '' } = process.versions
  try {
    return ffi === undefined ? undefined : { calls: opensslCalls(ffi, undefined), version }
  } catch {
    return undefined
  }
}

function choose(file: string | undefined): OpensslChoice {
  const ffi = loadNodeFfi()
  if (ffi === undefined) return { reasons: ['this Node.js has no node:ffi, or may not use it'] }
  const reasons: string[] = []
  for (const candidate of file === undefined ? [undefined, ...systemFiles] : [file]) {
    const found = examine(ffi, candidate)
    if (typeof found !== 'string') return { openssl: found }
    reasons.push(found)
  }
  return { reasons }
}

/** Returns the reason if the library cannot be used. */
function examine(ffi: NodeFfi, file: string | undefined): QuicOpenssl | string {
  const name = file ?? 'the OpenSSL inside Node.js'
  try {
    const version = file === undefined ? (process.versions.openssl ?? '') : versionOfFile(ffi, file)
    if (version === undefined) return `${name} cannot be loaded`
    if (!hasQuicFixes(version)) return `${name} is ${version}, whose QUIC lacks security fixes`
    const calls = opensslCalls(ffi, file)
    return file === undefined ? { calls, version } : { calls, version, file }
  } catch (cause) {
    // The loaders of macOS and Windows write several lines.
    const reason = isError(cause) ? cause.message : String(cause)
    return `${name} has no QUIC (${reason.replace(/\s+/g, ' ').trim()})`
  }
}

function versionOfFile(ffi: NodeFfi, file: string): string | undefined {
  if (process.platform === 'linux') {
    const loader = ffi.dlopen(null, {
      dlopen: { arguments: ['string', 'int32'], return: 'pointer' },
      // Only glibc has this function, and RTLD_DEEPBIND. Elsewhere two versions would be mixed up.
      gnu_get_libc_version: { arguments: [], return: 'pointer' },
    } as const)
    const open = (name: string) => loader.functions.dlopen(name, bindNow | deepBind) !== 0n
    // Where libssl does not say that its libcrypto lies beside it, the system's would be taken.
    if (file.includes('/')) open(file.replace(/libssl([^/]*)$/, 'libcrypto$1'))
    if (!open(file)) return undefined
  }
  const { functions } = ffi.dlopen(file, {
    OpenSSL_version: { arguments: ['int32'], return: 'pointer' },
  } as const)
  // "OpenSSL 3.5.10 1 Dec 2026"
  return /^OpenSSL (\S+)/.exec(ffi.toString(functions.OpenSSL_version(0)) ?? '')?.[1] ?? ''
}

/** The error if the user has asked for OpenSSL and there is none. */
export function opensslUnavailable(reasons: readonly string[]): TransportError {
  const message = `cannot use QUIC of OpenSSL: ${reasons.join('; ')}. Install OpenSSL 3.5.10 or newer, and name its libssl in quic.opensslFile`
  return new TransportError('TRANSPORT_UNAVAILABLE', message, { kind: 'usage' })
}
