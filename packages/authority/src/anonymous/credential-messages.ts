// An anonymous credential in JSON, as the authority answers it and as a home keeps it:
//
//   POST /credential   { "day": 20000 }, over TLS with the certificate of the member
//   { "network": "<UUID>", "day": 20000, "publicKey": "<base64url>", "capabilities": 9, "signature": "<base64url>" }

import { base64urlDecode, base64urlEncode } from '@myelin/base'
import type { Credential } from '@myelin/bbs'

/** Why a member gets no credential, with the remedy. */
export const credentialFaults = {
  credentials_off: 'start it with: myelin ca serve --credentials',
  credential_day: 'compare the clocks of both machines',
  credential_no_agent: 'the certificate belongs to no agent; enrol with: myelin enrol TOKEN',
  certificate_unknown: 'enrol again with a new token',
  certificate_expired: 'enrol again with a new token',
  certificate_revoked: 'ask its operator for a new token',
  grants_unreadable: 'it cannot read its grants; try again later',
} as const

export type CredentialFault = keyof typeof credentialFaults

export function encodeCredential({ publicKey, signature, ...rest }: Credential): object {
  return { ...rest, publicKey: base64urlEncode(publicKey), signature: base64urlEncode(signature) }
}

/** Returns undefined for anything else. The signature is not checked. */
export function decodeCredential(fields: unknown): Credential | undefined {
  const { network, day, capabilities, ...rest } = Object(fields) as Record<string, unknown>
  const [publicKey, signature] = [rest.publicKey, rest.signature].map((text) =>
    typeof text === 'string' && text.length <= 128 ? base64urlDecode(text) : undefined,
  )
  if (typeof network !== 'string' || !/^[0-9a-f-]{36}$/.test(network)) return undefined
  if (!isBelow(day, 2 ** 24) || !isBelow(capabilities, 256)) return undefined
  return publicKey && signature && { network, day, capabilities, publicKey, signature }
}

function isBelow(value: unknown, limit: number): value is number {
  return Number.isInteger(value) && (value as number) >= 0 && (value as number) < limit
}
