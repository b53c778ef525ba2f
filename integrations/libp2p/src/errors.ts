// The errors of this package, and the message for an installation without libp2p.
// docs/reference/errors.md lists all codes and what to do about each.

import { MyelinError } from '@myelin/base'
import { importOptional } from '@myelin/base/optional'
import { type OptionCheck, optionCheck } from '@myelin/base/options'

/** The codes of `Libp2pError`. */
export type Libp2pErrorCode =
  /** Packages of libp2p are not installed. */
  | 'LIBP2P_PACKAGE'
  /** A setting or an argument is wrong. */
  | 'LIBP2P_OPTION'
  /** The other side broke the handshake or a protocol of Myelin. */
  | 'LIBP2P_PROTOCOL'
  /** The peer did not answer on any path that libp2p knows. */
  | 'LIBP2P_UNREACHABLE'

/** An error of this package. Its `code` is one of `Libp2pErrorCode`. */
export class Libp2pError extends MyelinError<Libp2pErrorCode> {}

/**
 * Loads a module that needs libp2p. Throws `LIBP2P_PACKAGE` with the command that installs the
 * missing packages.
 */
export async function loadLibp2p<Module>(
  load: () => Promise<Module>,
  part: 'libp2p' | 'quic' | 'upnp' = 'libp2p',
): Promise<Module> {
  return await importOptional(
    part,
    load,
    (...details) => new Libp2pError('LIBP2P_PACKAGE', ...details),
  )
}

/** Throws `LIBP2P_OPTION`. */
export const checkOptions: OptionCheck = optionCheck(
  (message) => new Libp2pError('LIBP2P_OPTION', message, { kind: 'usage' }),
)
