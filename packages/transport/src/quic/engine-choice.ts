// Which implementation of QUIC a transport uses.

import { chooseOpenssl, opensslUnavailable } from './openssl/openssl-choice.ts'
import { packageEngine } from './package-engine.ts'
import type { EngineSettings, QuicEngine } from './quic-engine.ts'

/** The implementations of QUIC. `auto` stands for the best one that is installed. */
export type QuicEngineName = 'auto' | 'openssl' | 'package'

/** The OpenSSL that QUIC uses, or the reasons why there is none. */
export type QuicOpensslFound =
  | {
      readonly version: string
      /** The file, or undefined for the library inside Node.js. */
      readonly file?: string
    }
  | { readonly version?: undefined; readonly reasons: readonly string[] }

/**
 * Tells which OpenSSL is used for QUIC. Only versions with all security fixes count. `file` limits
 * the search to one library.
 */
export function findQuicOpenssl(file?: string): QuicOpensslFound {
  const choice = chooseOpenssl(file)
  if (choice.openssl === undefined) return choice
  const { version, file: found } = choice.openssl
  return found === undefined ? { version } : { version, file: found }
}

/** Throws `TRANSPORT_UNAVAILABLE` with the remedy if there is none. */
export async function chooseEngine(
  name: QuicEngineName,
  opensslFile: string | undefined,
  settings: EngineSettings,
): Promise<QuicEngine> {
  if (name === 'package') return packageEngine(settings)
  const choice = chooseOpenssl(opensslFile)
  if (choice.openssl !== undefined) {
    // Every agent loads this file, and few use QUIC.
    const { opensslEngine } = await import('./openssl/openssl-engine.ts')
    return opensslEngine(choice.openssl, settings)
  }
  // A file that was named and cannot be used is a mistake that should not go unnoticed.
  if (name === 'openssl' || opensslFile !== undefined) throw opensslUnavailable(choice.reasons)
  return packageEngine(settings)
}
