// The schemes of the suites that are not in every agent. Only an agent that uses one loads this file.

import type { Aead } from '@myelin/crypto'
import { type RecordScheme, SessionError } from '@myelin/session'
import { blake3Scheme, ownScheme } from '@myelin/session/record-schemes'

export function schemesFor(
  ciphers: readonly string[],
  cipher: Aead<string> | undefined,
): readonly RecordScheme[] {
  if (cipher === undefined && ciphers.includes('own')) {
    const message =
      'session.ciphers lists own, but the agent was given no cipher; pass one as createAgent({ cipher }), or remove own from the list'
    throw new SessionError('SESSION_OPTION', message, { kind: 'usage' })
  }
  return [
    ...(ciphers.includes('aes-256-gcm+blake3') ? [blake3Scheme()] : []),
    ...(cipher === undefined ? [] : [ownScheme(cipher)]),
  ]
}
