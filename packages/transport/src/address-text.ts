// Writes addresses and their faults. It needs no parser, so a client of a local socket loads none.

import { err, ok, type Result } from '@myelin/base'
import { TransportError } from './errors.ts'
import { addressCharsMax, memoryNameCharsMax, pipePathCharsMax } from './limits.ts'

/**
 * Explains each fault of an address and how to correct it. The text follows the address: `"…" is
 * …`.
 */
export const addressFaults = {
  address_empty: 'is empty; write a multiaddr such as /ip4/127.0.0.1/tcp/4001',
  address_host: 'has a bad host name; use letters, digits, "-" and dots, or its punycode form',
  address_long: `is too long; an address has at most ${addressCharsMax} characters`,
  address_malformed:
    'is not a multiaddr; check each /name/value pair, as in /ip4/127.0.0.1/tcp/4001',
  address_name: `has a bad memory name; use 1 to ${memoryNameCharsMax} of A-Z a-z 0-9 . _ ~ -`,
  address_path:
    'has a bad path; write it absolute and percent-encoded, as in /unix/%2Frun%2Fagent.sock',
  address_peer: 'ends in a bad peer id; write /p2p/ and an id such as 12D3KooW…',
  address_port: 'has a bad port; use 0 to 65535 without leading zeros',
  address_slash: 'does not start with "/"; write a multiaddr such as /dns4/example.org/tcp/4001',
  address_unsupported:
    'has no supported form; use /ip4|ip6|dns|dns4|dns6/…/tcp/…, the same with /tls, /ws or /tls/ws, /ip4|ip6/…/udp/…, the same with /quic-v1, /unix/…, /shm/… or /memory/…',
} as const

/** Why a text is not a supported address. */
export type AddressFault = keyof typeof addressFaults

/** Stands for an end without a name, such as the client of a Unix socket: the empty multiaddr. */
export const unnamedAddress = '/'

/** Returns the multiaddr of a socket path. */
export function ipcAddress(path: string): string {
  return `/unix/${encodeURIComponent(path)}`
}

/**
 * Returns the system's name for the socket at `path`. On Windows it is a named pipe, because
 * Node.js has no other form of Unix sockets there; elsewhere it is the path itself. Different paths
 * give different pipes, apart from letter case.
 */
export function pipePath(path: string, platform: NodeJS.Platform): Result<string, AddressFault> {
  if (platform !== 'win32') return path.startsWith('/') ? ok(path) : err('address_path')
  const isPipe = /^\\\\[.?]\\pipe\\./i.test(path)
  const name = isPipe ? path : `\\\\.\\pipe\\${path.replaceAll('/', '\\').replace(/^\\+/, '')}`
  return name.length <= pipePathCharsMax ? ok(name) : err('address_path')
}

/** Makes the error for an unusable address that the caller has given. */
export function addressError(address: string, fault: AddressFault): TransportError {
  const shown = JSON.stringify(address.length > 80 ? `${address.slice(0, 80)}…` : address)
  const message = `${shown} ${addressFaults[fault]}`
  return new TransportError('TRANSPORT_ADDRESS', message, { kind: 'usage' })
}
