// What a TLS 1.3 server says in its handshake (RFC 8446 §4). Each decoder returns undefined if the message
// is malformed.

import { ByteReader } from '@myelin/base'
import { chainMax, ticketMsMax } from '../limits.ts'
import { decodeProtocols } from './extension-bodies.ts'
import type { HelloExtension } from './handshake-types.ts'
import { extensionTypes, sessionIdBytesMax } from './handshake-types.ts'

export interface ServerHello {
  readonly version: number
  readonly random: Uint8Array
  readonly sessionId: Uint8Array
  readonly suite: number
  readonly compression: number
  readonly extensions: ReadonlyMap<number, Uint8Array>
}

export function decodeServerHello(body: Uint8Array): ServerHello | undefined {
  const reader = new ByteReader(body)
  const version = reader.u16()
  const random = reader.take(32)
  const sessionId = reader.take(reader.u8())
  const [suite, compression] = [reader.u16(), reader.u8()]
  // A server of TLS 1.2 may send none.
  const extensions = reader.remaining === 0 ? new Map() : readExtensions(reader.bytes16())
  if (!reader.isComplete || extensions === undefined) return undefined
  if (sessionId.length > sessionIdBytesMax) return undefined
  return { version, random, sessionId, suite, compression, extensions }
}

/** Extensions of one message, of which none may occur twice. */
export function readExtensions(bytes: Uint8Array): Map<number, Uint8Array> | undefined {
  const reader = new ByteReader(bytes)
  const found = new Map<number, Uint8Array>()
  let count = 0
  for (; reader.isValid && reader.remaining > 0; count += 1) {
    const extension: HelloExtension = { type: reader.u16(), body: reader.bytes16() }
    found.set(extension.type, extension.body)
  }
  return reader.isComplete && found.size === count ? found : undefined
}

export function decodeEncryptedExtensions(body: Uint8Array): Map<number, Uint8Array> | undefined {
  const reader = new ByteReader(body)
  const list = reader.bytes16()
  return reader.isComplete ? readExtensions(list) : undefined
}

/** The one protocol that the server has chosen (RFC 7301 §3.1). */
export function decodeProtocol(body: Uint8Array): Uint8Array | undefined {
  const protocols = decodeProtocols(body)
  return protocols?.length === 1 ? protocols[0] : undefined
}

export interface CertificateMessage {
  /** In DER, that of the server first. */
  readonly chain: readonly Uint8Array[]
  /** The response of the authority that came with the first (RFC 8446 §4.4.2.1). */
  readonly ocsp: Uint8Array | undefined
}

const ocspStatus = 1

export function decodeCertificate(body: Uint8Array): CertificateMessage | undefined {
  const entries = decodeCertificateEntries(body)
  return entries && certificateMessageOf(entries)
}

export interface CertificateEntry {
  readonly der: Uint8Array
  readonly extensions: ReadonlyMap<number, Uint8Array>
}

/** Returns undefined if the chain is longer than this client accepts. */
export function certificateMessageOf(
  entries: readonly CertificateEntry[],
): CertificateMessage | undefined {
  if (entries.length > chainMax) return undefined
  const status = entries[0]?.extensions.get(extensionTypes.statusRequest)
  return { chain: entries.map(({ der }) => der), ocsp: status && decodeStapledAnswer(status) }
}

export function decodeCertificateEntries(body: Uint8Array): CertificateEntry[] | undefined {
  const reader = new ByteReader(body)
  // A server's message answers no request.
  if (reader.u8() !== 0) return undefined
  const list = new ByteReader(take24(reader))
  const entries: CertificateEntry[] = []
  while (list.isValid && list.remaining > 0) {
    const [der, extensions] = [take24(list), readExtensions(list.bytes16())]
    if (der.length === 0 || extensions === undefined) return undefined
    entries.push({ der, extensions })
  }
  return reader.isComplete && list.isComplete && entries.length > 0 ? entries : undefined
}

export function decodeStapledAnswer(body: Uint8Array): Uint8Array | undefined {
  const reader = new ByteReader(body)
  const isOcsp = reader.u8() === ocspStatus
  const response = take24(reader)
  return isOcsp && reader.isComplete && response.length > 0 ? response : undefined
}

export interface CertificateProof {
  readonly scheme: number
  readonly signature: Uint8Array
}

export function decodeCertificateVerify(body: Uint8Array): CertificateProof | undefined {
  const reader = new ByteReader(body)
  const proof = { scheme: reader.u16(), signature: reader.bytes16() }
  return reader.isComplete ? proof : undefined
}

export interface CertificateRequest {
  readonly context: Uint8Array
  readonly extensions: ReadonlyMap<number, Uint8Array>
}

export function decodeCertificateRequest(body: Uint8Array): CertificateRequest | undefined {
  const reader = new ByteReader(body)
  const context = reader.take(reader.u8())
  const extensions = readExtensions(reader.bytes16())
  return reader.isComplete && extensions !== undefined ? { context, extensions } : undefined
}

export interface NewTicket {
  readonly lifetimeMs: number
  readonly ageAdd: number
  readonly nonce: Uint8Array
  readonly ticket: Uint8Array
  readonly extensions: ReadonlyMap<number, Uint8Array>
}

export function decodeNewTicket(body: Uint8Array): NewTicket | undefined {
  const reader = new ByteReader(body)
  const lifetimeMs = Math.min(reader.u32() * 1000, ticketMsMax)
  const ageAdd = reader.u32()
  const nonce = reader.take(reader.u8())
  const ticket = reader.bytes16()
  const extensions = readExtensions(reader.bytes16())
  const isWhole = reader.isComplete && ticket.length > 0 && extensions !== undefined
  return isWhole ? { lifetimeMs, ageAdd, nonce, ticket, extensions } : undefined
}

export function take24(reader: ByteReader): Uint8Array {
  return reader.take(reader.u8() * 2 ** 16 + reader.u16())
}
