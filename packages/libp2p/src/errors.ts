// The errors of this package, and the message for an installation without libp2p.
// docs/reference/errors.md lists all codes and what to do about each.

import { MyelinError } from '@myelin/base'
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
 * The packages that a node needs, in the form that `npm install` takes. They are optional: Myelin's
 * own sessions need none of them.
 */
export const libp2pPackages: readonly string[] = [
  '@libp2p/autonat-v2@2.0.15',
  '@libp2p/circuit-relay-v2@4.2.13',
  '@libp2p/crypto@5.2.0',
  '@libp2p/dcutr@3.0.28',
  '@libp2p/gossipsub@17.2.2',
  '@libp2p/identify@4.1.19',
  '@libp2p/interface@3.4.0',
  '@libp2p/interface-internal@3.2.3',
  '@libp2p/kad-dht@16.4.5',
  '@libp2p/mdns@12.0.34',
  '@libp2p/noise@17.0.3',
  '@libp2p/peer-id@6.0.18',
  '@libp2p/ping@3.1.13',
  '@libp2p/tcp@11.0.30',
  '@libp2p/utils@7.4.6',
  '@libp2p/websockets@10.1.21',
  '@libp2p/yamux@8.0.3',
  'libp2p@3.5.2',
  'multiformats@14.0.5',
]

/**
 * Loads a module that needs libp2p. Throws `LIBP2P_PACKAGE` with the command that installs the
 * missing packages.
 */
export async function loadLibp2p<Module>(
  load: () => Promise<Module>,
  part: 'libp2p' | 'quic' | 'upnp' = 'libp2p',
): Promise<Module> {
  try {
    return await load()
  } catch (cause) {
    const message = `packages of libp2p are not installed; run: myelin install ${part}`
    throw new Libp2pError('LIBP2P_PACKAGE', message, { cause, kind: 'usage' })
  }
}

/** Throws `LIBP2P_OPTION`. */
export const checkOptions: OptionCheck = optionCheck(
  (message) => new Libp2pError('LIBP2P_OPTION', message, { kind: 'usage' }),
)
