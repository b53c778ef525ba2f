// Tells what speaks QUIC for an agent, and why nothing better does.

import type { Configuration } from '@myelin/node'
import { findQuicOpenssl, type QuicOpensslFound } from '@myelin/transport'
import { quicPackage } from '../install/installed-packages.ts'
import type { Finding } from './finding.ts'

const about = 'QUIC'

/** Looks for a suitable OpenSSL, unless the configuration wants the package. */
export function examineQuic(
  configuration: Configuration | undefined,
  hasPackage: boolean,
): Finding {
  const { engine = 'auto', opensslFile } = configuration?.quic ?? {}
  const found =
    engine === 'package'
      ? { reasons: ['the setting quic.engine wants the package'] }
      : findQuicOpenssl(opensslFile)
  const isPackageAllowed = engine === 'package' || (engine === 'auto' && opensslFile === undefined)
  return judgeQuic(found, isPackageAllowed && hasPackage)
}

/** `hasPackage` tells whether the package may be used and is installed. */
export function judgeQuic(found: QuicOpensslFound, hasPackage: boolean): Finding {
  if (found.version !== undefined) {
    const place = found.file ?? 'inside Node.js'
    return { about, state: 'ok', says: `OpenSSL ${found.version} (${place}), post-quantum` }
  }
  const reasons = found.reasons.join('; ')
  if (hasPackage) {
    const says = `the package ${quicPackage}, whose own encryption is not post-quantum: ${reasons}`
    return { about, state: 'ok', says }
  }
  const mend = 'install OpenSSL 3.5.10 or newer, or run: myelin install quic'
  return { about, state: 'warning', says: `not available: ${reasons}`, mend }
}
