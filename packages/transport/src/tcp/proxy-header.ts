// The header in which a load balancer names its client: PROXY protocol, version 2 (haproxy.org,
// proxy-protocol.txt §2.2).
//
//   signature (12) · u8 version 2 and command · u8 family and protocol · u16 length · addresses · further fields
//
// Pure. The header is only accepted from the balancers in the settings, because anyone can write
// one.

import { ByteReader, equalBytes, err, hexEncode, ok, type Result } from '@myelin/base'

/** Signature, command, family and length, which tell how much follows. */
export const proxyStartBytes = 16

/** A balancer adds fields of its own, for example about the TLS connection that it has ended. */
export const proxyFieldsBytesMax = 4_096

const signature = Uint8Array.of(13, 10, 13, 10, 0, 13, 10, 81, 85, 73, 84, 10)

const commands: Readonly<Record<number, 'local' | 'proxy'>> = { 32: 'local', 33: 'proxy' }

/** The size of one address, by the byte for a family over TCP. */
const addressBytes: Readonly<Record<number, number>> = { 17: 4, 33: 16 }

export interface ProxyStart {
  /**
   * `local` means that the balancer connects for itself, to check whether this listener is
   * available.
   */
  readonly command: 'local' | 'proxy'
  readonly family: number
  /** The length of what follows. */
  readonly length: number
}

export interface Caller {
  readonly host: string
  readonly port: number
}

export type ProxyFault =
  | 'proxy_signature'
  | 'proxy_command'
  | 'proxy_length'
  /** The client uses a socket file or UDP, so there is no address that could be checked. */
  | 'proxy_family'

export function decodeProxyStart(bytes: Uint8Array): Result<ProxyStart, ProxyFault> {
  const reader = new ByteReader(bytes)
  if (!equalBytes(reader.take(signature.length), signature)) return err('proxy_signature')
  const [command, family, length] = [commands[reader.u8()], reader.u8(), reader.u16()]
  if (command === undefined) return err('proxy_command')
  if (!reader.isComplete || length > proxyFieldsBytesMax) return err('proxy_length')
  return ok({ command, family, length })
}

/** Returns the client; undefined if the balancer connects for itself. */
export function decodeCaller(
  { command, family, length }: ProxyStart,
  fields: Uint8Array,
): Result<Caller | undefined, ProxyFault> {
  // A stream that has ended gives fewer bytes than were asked for.
  if (fields.length < length) return err('proxy_length')
  if (command === 'local') return ok(undefined)
  const size = addressBytes[family]
  if (size === undefined) return err('proxy_family')
  const reader = new ByteReader(fields)
  const address = reader.take(size).slice()
  reader.take(size)
  const port = reader.u16()
  reader.u16()
  return reader.isValid ? ok({ host: hostOf(address), port }) : err('proxy_length')
}

function hostOf(address: Uint8Array): string {
  if (address.length === 4) return address.join('.')
  const groups = hexEncode(address).match(/.{4}/g) ?? []
  // In the short form that sockets report (RFC 5952).
  return new URL(`http://[${groups.join(':')}]`).hostname.slice(1, -1)
}
