// The rules for a ClientHello (RFC 8446 §4.1.2, §4.2, §9.2). They are apart from its decoder, because a
// message that breaks them still has a fingerprint.

import { emptyBytes } from '@myelin/base'
import type { AlertName } from '../alerts.ts'
import { tlsFaults } from '../faults.ts'
import {
  countOfferedKeys,
  decodeHosts,
  decodeNumbers,
  decodeShareGroups,
  isHostName,
} from '../messages/extension-bodies.ts'
import { checkExtensions } from '../messages/extension-rules.ts'
import {
  type HelloExtension,
  sessionIdBytesMax,
  tls12,
  tls13,
  extensionTypes as types,
} from '../messages/handshake-types.ts'
import type { ClientHello } from './client-hello.ts'

type Bodies = ReadonlyMap<number, Uint8Array>

/** Returns the alert with which a server refuses the message, or undefined if it keeps the rules. */
export function checkClientHello(hello: ClientHello): AlertName | undefined {
  const { sessionId, suites, compressions, extensions } = hello
  if (sessionId.length > sessionIdBytesMax || suites.length === 0 || compressions.length === 0)
    return 'decode_error'
  const bodies: Bodies = new Map(extensions.map(({ type, body }) => [type, body]))
  if (bodies.size < extensions.length) return 'decode_error'
  const alert = extensions.map(checkHelloExtension).find((found) => found !== undefined)
  if (alert !== undefined) return alert
  const versions = decodeNumbers(bodies.get(types.supportedVersions) ?? emptyBytes, 1)
  if (!versions?.includes(tls13)) return compressions.includes(0) ? undefined : 'illegal_parameter'
  if (hello.version !== tls12 || compressions.length > 1 || compressions[0] !== 0)
    return 'illegal_parameter'
  if (bodies.has(types.preSharedKey) && extensions.at(-1)?.type !== types.preSharedKey)
    return 'illegal_parameter'
  if (!isComplete(bodies)) return 'missing_extension'
  return hasOrderedShares(bodies) ? undefined : 'illegal_parameter'
}

/** Returns the alert for one extension of a ClientHello, or undefined if it keeps the rules. */
export function checkHelloExtension({ type, body }: HelloExtension): AlertName | undefined {
  const fault = checkExtensions('offer', [[type, body]])
  if (fault !== undefined) return tlsFaults[fault].alert
  return isConsistent(type, body) ? undefined : 'illegal_parameter'
}

function isConsistent(type: number, body: Uint8Array): boolean {
  if (type === types.serverName) {
    const hosts = decodeHosts(body) ?? []
    return hosts.length <= 1 && hosts.every(isHostName)
  }
  if (type === types.keyShare) {
    const groups = decodeShareGroups(body) ?? []
    return new Set(groups).size === groups.length
  }
  const keys = type === types.preSharedKey ? countOfferedKeys(body) : undefined
  return keys?.identities === keys?.binders
}

/** §4.2.9, §9.2. */
function isComplete(bodies: Bodies): boolean {
  if (bodies.has(types.supportedGroups) !== bodies.has(types.keyShare)) return false
  return bodies.has(types.preSharedKey)
    ? bodies.has(types.keyExchangeModes)
    : bodies.has(types.signatureAlgorithms) && bodies.has(types.supportedGroups)
}

/** §4.2.8: each key is of a listed group, in the order of the list. */
function hasOrderedShares(bodies: Bodies): boolean {
  const listed = decodeNumbers(bodies.get(types.supportedGroups) ?? emptyBytes) ?? []
  const shares = decodeShareGroups(bodies.get(types.keyShare) ?? emptyBytes) ?? []
  const places = shares.map((group) => listed.indexOf(group))
  return places.every((place, i) => place > (places[i - 1] ?? -1))
}
