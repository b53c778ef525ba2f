// Checks that a server has chosen among what the ClientHello offers (RFC 8446 §4.1.3, §4.1.4).

import {
  ByteReader,
  emptyBytes,
  equalBytes,
  err,
  hexDecode,
  hexEncode,
  ok,
  type Result,
} from '@myelin/base'
import { type CipherSuite, cipherSuites } from './cipher-suites.ts'
import type { TlsFault } from './faults.ts'
import { isOffered } from './hello/amend-hello.ts'
import type { ClientHello } from './hello/client-hello.ts'
import { readNumbers } from './messages/extension-bodies.ts'
import { checkExtensions } from './messages/extension-rules.ts'
import { extensionTypes, tls12, tls13 } from './messages/handshake-types.ts'
import type { ServerHello } from './messages/server-messages.ts'

/** SHA-256 of "HelloRetryRequest", instead of random bytes. */
const retryRandom = hexDecode(
  'cf21ad74e59a6111be1d8c021e65b891c2a211167abb8c5e079e09e2c8a8339c',
) as Uint8Array
/** "DOWNGRD" and 0 or 1 end the random bytes of a server that could have spoken TLS 1.3. */
const downgradeSign = /444f574e4752440[01]$/

export interface ServerChoice {
  readonly suite: CipherSuite
  /** Whether the server wants another ClientHello. */
  readonly isRetry: boolean
  readonly group: number | undefined
  /** The server's public key; empty in a retry. */
  readonly share: Uint8Array
  readonly isResumed: boolean
  /** To repeat in the next ClientHello. */
  readonly cookie: Uint8Array
}

/** `hasTicket` tells whether the ClientHello went out with a ticket, which is not part of `offered`. */
export function readChoice(
  offered: ClientHello,
  answer: ServerHello,
  hasTicket: boolean,
): Result<ServerChoice, TlsFault> {
  const { extensions } = answer
  const isRetry = equalBytes(answer.random, retryRandom)
  const versionBody = extensions.get(extensionTypes.supportedVersions)
  if (versionBody === undefined)
    return err(downgradeSign.test(hexEncode(answer.random)) ? 'downgrade' : 'version')
  const version = numberIn(versionBody)
  if (version !== tls13)
    return err(version === undefined ? 'message_malformed' : 'choice_not_offered')
  const suite = offered.suites.includes(answer.suite) ? cipherSuites.get(answer.suite) : undefined
  const isSame = equalBytes(answer.sessionId, offered.sessionId) && answer.compression === 0
  if (suite === undefined || answer.version !== tls12 || !isSame) return err('choice_not_offered')
  // A cookie needs no offer.
  const isWanted = (type: number) =>
    isOffered(offered, type) ||
    (hasTicket && type === extensionTypes.preSharedKey) ||
    (isRetry && type === extensionTypes.cookie)
  if (![...extensions.keys()].every(isWanted)) return err('extension_not_offered')
  const share = readServerShare(extensions, isRetry)
  return share.ok ? ok({ ...share.value, suite, isRetry }) : share
}

/** Reads the key, the cookie and the choice of a ticket out of the extensions of a ServerHello. */
export function readServerShare(
  extensions: ReadonlyMap<number, Uint8Array>,
  isRetry: boolean,
): Result<Omit<ServerChoice, 'suite' | 'isRetry'>, TlsFault> {
  const fault = checkExtensions(isRetry ? 'retry' : 'hello', extensions)
  if (fault !== undefined) return err(fault)
  const [shareBody, psk, cookieBody] = [
    extensions.get(extensionTypes.keyShare),
    extensions.get(extensionTypes.preSharedKey),
    extensions.get(extensionTypes.cookie),
  ]
  const reader = new ByteReader(shareBody ?? emptyBytes)
  const group = shareBody === undefined ? undefined : reader.u16()
  const share = isRetry || shareBody === undefined ? emptyBytes : reader.bytes16()
  const cookie = cookieBody?.subarray(2) ?? emptyBytes
  // There was one ticket, with the number 0.
  if (psk !== undefined && numberIn(psk) !== 0) return err('choice_not_offered')
  if (!isRetry && group === undefined) return err('share_missing')
  return ok({ group, share, isResumed: psk !== undefined, cookie })
}

function numberIn(body: Uint8Array | undefined): number | undefined {
  const numbers = body === undefined ? undefined : readNumbers(body)
  return numbers?.length === 1 ? numbers[0] : undefined
}
