// Remembers the signed statements that have been checked. They come with every letter and every
// roster, but few of them differ, and to check a signature takes longer than all the rest.

import { err, ok, RecentMap, type Result } from '@myelin/base'
import { openEnvelope } from '@myelin/identity'
import type { Envelope } from '@myelin/wire'
import { statementBytesMax, statementsKnownMax } from './limits.ts'

/** By their whole content, as a latin1 string. */
const known = new RecentMap<string, Envelope>(statementsKnownMax)

/** Opens a statement and checks its signature. */
export function openStatement(statement: Uint8Array): Result<Envelope, 'credential_signature'> {
  const { buffer, byteOffset, byteLength } = statement
  if (byteLength > statementBytesMax) return err('credential_signature')
  const content = Buffer.from(buffer, byteOffset, byteLength).toString('latin1')
  const found = known.peek(content)
  if (found !== undefined) return ok(found)
  // The caller may use its buffer again.
  const opened = openEnvelope(Uint8Array.from(statement))
  if (!opened.ok) return err('credential_signature')
  known.set(content, opened.value)
  return opened
}
