// Compares the token of a request in constant time.

import { createHash } from 'node:crypto'
import { equalConstantTime } from '@myelin/crypto'

export function isSameToken(authorization: string | undefined, token: string): boolean {
  const given = /^Bearer +(\S+)$/i.exec(authorization ?? '')?.[1] ?? ''
  const digestOf = (text: string) => createHash('sha256').update(text).digest()
  return equalConstantTime(digestOf(given), digestOf(token))
}
