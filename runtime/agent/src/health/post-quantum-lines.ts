// What an agent says of post-quantum authentication. Nothing, unless it has a key or a pin.

import type { PostQuantumRule } from '@myelin/admission'
import type { FeatureHealth } from '@myelin/feature'
import { type Certificate, certifiedKeyOf } from '@myelin/identity/x509'
import { counted } from './health-lines.ts'

/** Undefined unless the agent's own certificate names a key that it cannot prove. */
export function certifiedKeyFault(
  leaf: Certificate | undefined,
  own: string | undefined,
): Required<Pick<FeatureHealth, 'about' | 'check' | 'state' | 'says' | 'mend'>> | undefined {
  const named = leaf && certifiedKeyOf([leaf])?.key
  if (named === undefined || named === own) return undefined
  return {
    about: 'post-quantum',
    check: 'certificate',
    state: 'fault',
    says: `its certificate names the post-quantum key ${named}, which this agent does not have, so peers that check certificates refuse it`,
    mend: 'get another certificate, for the fingerprint that "myelin keys post-quantum" prints',
  }
}

export function postQuantumLines(
  { pins, peers }: PostQuantumRule,
  own: string | undefined,
  refusals: number,
): FeatureHealth[] {
  const count = pins.list().length
  if (own === undefined && count === 0 && peers === 'pin' && refusals === 0) return []
  const about = 'post-quantum'
  const key = own === undefined ? 'no key of its own' : `own key ${own}`
  const says = `${key}; ${counted(count, 'key')} of peers pinned`
  const lines: FeatureHealth[] = [{ about, check: 'keys', state: 'ok', says }]
  const warn = (check: string, says: string, mend: string) =>
    lines.push({ about, check, state: 'warning', says, mend })
  if (refusals > 0)
    warn(
      'refusals',
      `${counted(refusals, 'session')} refused since the start, because the peer did not prove the required key`,
      'the log names the peer; if its owner has changed the key, run: myelin trust pin AGENT FINGERPRINT',
    )
  if (pins.unkeptCount > 0)
    warn(
      'stored',
      `${counted(pins.unkeptCount, 'pin')} not stored, and lost at the next start`,
      'check the space and the permissions of the home',
    )
  if (pins.isFull) warn('room', 'there is no room for more pins', 'myelin trust remove AGENT')
  return lines
}
