// The bodies of extensions, with the bounds of their vectors (RFC 8446 §3.4, §4.2). Each decoder returns
// undefined if a length is out of its bounds, or if bytes are missing or left over.

import { ByteReader, latin1Decode } from '@myelin/base'

const hostLabel = /^[a-z\d](?:[a-z\d-]{0,61}[a-z\d])?$/i
const hostBytesMax = 253
const binderBytesMin = 32

/** Returns undefined if a number is cut off. */
export function readNumbers(bytes: Uint8Array): number[] | undefined {
  const reader = new ByteReader(bytes)
  const numbers: number[] = []
  while (reader.remaining > 1) numbers.push(reader.u16())
  return reader.isComplete ? numbers : undefined
}

/** The content of a body that is one vector, and not an empty one. */
export function decodeVector(body: Uint8Array, lengthBytes: 1 | 2 = 2): Uint8Array | undefined {
  const reader = new ByteReader(body)
  const content = reader.take(lengthBytes === 1 ? reader.u8() : reader.u16())
  return reader.isComplete && content.length > 0 ? content : undefined
}

/** Groups (§4.2.7), signature schemes (§4.2.3) and, with a length of one byte, versions (§4.2.1). */
export function decodeNumbers(body: Uint8Array, lengthBytes: 1 | 2 = 2): number[] | undefined {
  const content = decodeVector(body, lengthBytes)
  return content && readNumbers(content)
}

/** The protocols that an ALPN extension lists (RFC 7301 §3.1), or undefined if it is malformed. */
export function decodeProtocols(body: Uint8Array): Uint8Array[] | undefined {
  return decodeItems(body, (list) => filled(list.take(list.u8())))
}

/** The names of authorities (§4.2.4). */
export function decodeAuthorities(body: Uint8Array): Uint8Array[] | undefined {
  return decodeItems(body, (list) => filled(list.bytes16()))
}

/** The groups for which a client sends keys. It may send none, to ask for a retry (§4.2.8). */
export function decodeShareGroups(body: Uint8Array): number[] | undefined {
  if (body.length === 2 && body.every((byte) => byte === 0)) return []
  return decodeItems(body, (list) => {
    const group = list.u16()
    return filled(list.bytes16()) && group
  })
}

/** The host names of a ClientHello. Names of other types are left out (RFC 6066 §3). */
export function decodeHosts(body: Uint8Array): string[] | undefined {
  const names = decodeItems(body, (list) => {
    const [type, name] = [list.u8(), filled(list.bytes16())]
    return name && { type, name }
  })
  return names?.filter(({ type }) => type === 0).map(({ name }) => latin1Decode(name))
}

/** A name of the DNS without the last dot, and no address (RFC 6066 §3, RFC 1123 §2.1). */
export function isHostName(host: string): boolean {
  const isLabelled = host.split('.').every((label) => hostLabel.test(label))
  return isLabelled && host.length <= hostBytesMax && !/^[\d.]+$/.test(host)
}

/** How many keys a client offers, and how many it proves (§4.2.11). */
export function countOfferedKeys(
  body: Uint8Array,
): { readonly identities: number; readonly binders: number } | undefined {
  const end = 2 + new ByteReader(body).u16()
  const identities = decodeItems(body.subarray(0, end), (list) => {
    const identity = filled(list.bytes16())
    list.u32()
    return identity
  })
  const binders = decodeItems(body.subarray(end), (list) => {
    const binder = list.take(list.u8())
    return binder.length >= binderBytesMin ? binder : undefined
  })
  return identities && binders && { identities: identities.length, binders: binders.length }
}

function decodeItems<Item>(
  body: Uint8Array,
  read: (list: ByteReader) => Item | undefined,
): Item[] | undefined {
  const content = decodeVector(body)
  if (content === undefined) return undefined
  const list = new ByteReader(content)
  const items: Item[] = []
  while (list.remaining > 0) {
    const item = read(list)
    if (item === undefined || !list.isValid) return undefined
    items.push(item)
  }
  return items
}

function filled(bytes: Uint8Array): Uint8Array | undefined {
  return bytes.length > 0 ? bytes : undefined
}
