// What is read from a ClientHello that was made from a template, and what changes in it before it is sent.

import { ByteWriter, emptyBytes, latin1Decode } from '@myelin/base'
import { decodeNumbers, decodeProtocols } from '../messages/extension-bodies.ts'
import type { HelloExtension } from '../messages/handshake-types.ts'
import { extensionTypes } from '../messages/handshake-types.ts'
import { type ClientHello, encodeClientHello } from './client-hello.ts'
import { isGrease } from './grease.ts'

const padding = { fromBytes: 256, toBytes: 512 } as const
const extensionHeaderBytes = 4

/** Addresses are no names, so the message does not contain them (RFC 6066 §3). */
export function isAddress(host: string): boolean {
  return /^[\d.]+$/.test(host) || host.includes(':')
}

/**
 * Some old servers fail if the message has 256 to 511 bytes, so Chromium makes it longer (RFC 7685).
 * `laterBytes` are those of an extension that still follows.
 */
export function padHello(hello: ClientHello, laterBytes = 0): ClientHello {
  const length = encodeClientHello(hello).length + laterBytes
  if (length < padding.fromBytes || length >= padding.toBytes) return hello
  const body = new Uint8Array(Math.max(padding.toBytes - length - extensionHeaderBytes, 1))
  const extensions = [...hello.extensions, { type: extensionTypes.padding, body }]
  return { ...hello, extensions }
}

/** The extensions that a second ClientHello changes (RFC 8446 §4.1.2). */
export function answerRetry(
  hello: ClientHello,
  { share, cookie }: { readonly share: HelloExtension | undefined; readonly cookie: Uint8Array },
): ClientHello {
  const extensions = hello.extensions.map((extension) =>
    extension.type === extensionTypes.keyShare ? (share ?? extension) : extension,
  )
  // §4.2.2: within the extension, the cookie has a length of its own.
  const body = new ByteWriter(cookie.length + 2).bytes16(cookie).finish()
  if (cookie.length > 0) extensions.splice(1, 0, { type: extensionTypes.cookie, body })
  return { ...hello, extensions }
}

export function encodeShare(group: number, publicKey: Uint8Array): HelloExtension {
  const share = new ByteWriter(128).u16(group).bytes16(publicKey).finish()
  return { type: extensionTypes.keyShare, body: new ByteWriter(128).bytes16(share).finish() }
}

export function groupsOf(hello: ClientHello): readonly number[] {
  return decodeNumbers(bodyOf(hello, extensionTypes.supportedGroups)) ?? []
}

export function schemesOf(hello: ClientHello): readonly number[] {
  return decodeNumbers(bodyOf(hello, extensionTypes.signatureAlgorithms)) ?? []
}

export function protocolsOf(hello: ClientHello): readonly string[] {
  return decodeProtocols(bodyOf(hello, extensionTypes.protocols))?.map(latin1Decode) ?? []
}

/** GREASE is sent, but not offered: a server must not answer it (RFC 8701 §3.1). */
export function isOffered(hello: ClientHello, type: number): boolean {
  return !isGrease(type) && hello.extensions.some((extension) => extension.type === type)
}

function bodyOf(hello: ClientHello, type: number): Uint8Array {
  return hello.extensions.find((extension) => extension.type === type)?.body ?? emptyBytes
}
