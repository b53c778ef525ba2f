// Requests and lists for tests that talk to members without an authority.

import { randomBytes } from 'node:crypto'
import {
  type Charter,
  keyFingerprint,
  requestId,
  type SharedSettings,
} from '@myelin/authority/members'
import { base64urlEncode } from '@myelin/base'
import type { SigningKey } from '@myelin/identity'
import { encodeName, encodeRevocationList, type RevokedEntry } from '@myelin/identity/x509'
import { bytesOf } from '../src/forms.ts'

export const rootSettings = {
  profile: 'root',
  subject: { commonName: 'Root' },
  algorithm: 'ed25519',
  lifetimeMs: 3650 * 86_400_000,
  capabilities: 0xff,
  policy: {},
} as const satisfies SharedSettings

export function charterOf(members: readonly string[], threshold: number, nowMs = Date.now()) {
  const once = { nonce: randomBytes(16).toString('hex'), expiresMs: nowMs + 3_600_000 }
  const charter: Charter = {
    kind: 'authority',
    members,
    threshold,
    settings: rootSettings,
    ...once,
  }
  const request = JSON.stringify(charter)
  return { charter, request, authority: requestId(request) }
}

/** Returns the bytes that an encoder wants signed, and the fingerprint of the key. */
export async function unsigned(
  publicKey: Uint8Array,
  encode: (key: SigningKey) => Promise<unknown>,
): Promise<{ key: string; message: string }> {
  let message = ''
  const sign = async (bytes: Uint8Array) => {
    message = base64urlEncode(bytes)
    return new Uint8Array(64)
  }
  await encode({ algorithm: 'ed25519', publicKey, sign })
  return { key: keyFingerprint({ publicKey }), message }
}

/** A revocation list of the root with this key. */
export function rootList(publicKey: string, revoked: readonly RevokedEntry[], nowMs = Date.now()) {
  const times = { thisUpdateMs: nowMs - 300_000, nextUpdateMs: nowMs + 3_600_000 }
  const template = { issuer: encodeName(rootSettings.subject), number: 1, revoked, ...times }
  return unsigned(bytesOf(publicKey), (key) => encodeRevocationList(template, key))
}

/** A serial number that holds a word. */
export function entryFor(word: string, revokedMs = Date.now()): RevokedEntry {
  return { serialNumber: Buffer.from(`@${word}`.padEnd(16)), revokedMs, reason: 'unspecified' }
}

export function wordOf({ serialNumber }: { readonly serialNumber: string }): string {
  return Buffer.from(serialNumber, 'hex').toString().slice(1).trim()
}
