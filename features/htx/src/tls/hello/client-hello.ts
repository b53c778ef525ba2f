// The first message of a TLS client (RFC 8446 §4.1.2), without opinion on what is in it. What was decoded
// encodes to the same bytes.

import { ByteReader, ByteWriter, err, ok, type Result } from '@myelin/base'
import { readNumbers } from '../messages/extension-bodies.ts'
import type { HelloExtension } from '../messages/handshake-types.ts'
import { handshakeTypes } from '../messages/handshake-types.ts'

export interface ClientHello {
  /** The version field, which has been 0x0303 since TLS 1.2. */
  readonly version: number
  readonly random: Uint8Array
  readonly sessionId: Uint8Array
  readonly suites: readonly number[]
  readonly compressions: Uint8Array
  readonly extensions: readonly HelloExtension[]
}

export type HelloFault = 'hello_malformed' | 'hello_other_message'

const recordHeaderBytes = 5
const handshakeRecord = 22

/** Takes the message, or records that begin with it. */
export function decodeClientHello(bytes: Uint8Array): Result<ClientHello, HelloFault> {
  const message = bytes[0] === handshakeRecord ? joinRecords(bytes) : bytes
  const reader = new ByteReader(message)
  if (reader.u8() !== handshakeTypes.clientHello) return err('hello_other_message')
  const length = reader.u8() * 2 ** 16 + reader.u16()
  const body = new ByteReader(reader.take(length))
  const version = body.u16()
  const random = body.take(32)
  const sessionId = body.take(body.u8())
  const suites = readNumbers(body.bytes16())
  const compressions = body.take(body.u8())
  // Before TLS 1.2, a ClientHello could end here.
  const list = new ByteReader(body.remaining > 0 ? body.bytes16() : new Uint8Array(0))
  const extensions: HelloExtension[] = []
  while (list.isValid && list.remaining > 0)
    extensions.push({ type: list.u16(), body: list.bytes16() })
  if (!reader.isValid || !body.isComplete || !list.isComplete || suites === undefined)
    return err('hello_malformed')
  return ok({ version, random, sessionId, suites, compressions, extensions })
}

export function encodeClientHello(hello: ClientHello): Uint8Array {
  const list = new ByteWriter(2048)
  for (const { type, body } of hello.extensions) list.u16(type).bytes16(body)
  const body = new ByteWriter(2048)
  body.u16(hello.version).put(hello.random).u8(hello.sessionId.length).put(hello.sessionId)
  body.u16(2 * hello.suites.length)
  for (const suite of hello.suites) body.u16(suite)
  body.u8(hello.compressions.length).put(hello.compressions).bytes16(list.view())
  const content = body.view()
  const writer = new ByteWriter(content.length + 4).u8(handshakeTypes.clientHello)
  return writer
    .u8(content.length >> 16)
    .u16(content.length & 0xffff)
    .put(content)
    .finish()
}

function joinRecords(bytes: Uint8Array): Uint8Array {
  const joined = new ByteWriter(bytes.length)
  let at = 0
  while (bytes[at] === handshakeRecord && at + recordHeaderBytes <= bytes.length) {
    const length = ((bytes[at + 3] as number) << 8) | (bytes[at + 4] as number)
    joined.put(bytes.subarray(at + recordHeaderBytes, at + recordHeaderBytes + length))
    at += recordHeaderBytes + length
  }
  return joined.finish()
}
