// The permits of a vault as consent records, with the fields of ISO/IEC TS 27560 that a vault knows. The
// states are those of the Data Privacy Vocabulary of the W3C community group.

import type { AgentId } from '@myelin/identity'
import { wallMsOf } from '../stamp.ts'
import type { Permit } from './permits.ts'
import type { VaultRight, VaultRule } from './rules.ts'

/** One thing that the founder of a vault has permitted an agent, and what has become of it. */
export interface ConsentRecord {
  readonly schema_version: 'myelin-consent/1'
  /** The vault, the number of the permit, and that of the rule in it. */
  readonly record_id: string
  /** The owner that has given the consent. */
  readonly pii_principal_id: AgentId
  readonly recipient: AgentId
  readonly purpose: string | null
  readonly processing: readonly VaultRight[]
  /** Which entries it is about. */
  readonly pii_information: { readonly prefix: string; readonly except: readonly string[] }
  readonly withdrawal_method: string
  /** The oldest first. The last one is the present state. */
  readonly events: readonly ConsentEvent[]
}

export interface ConsentEvent {
  /** `invalidated`: a later permit has replaced it. */
  readonly state: 'given' | 'withdrawn' | 'invalidated' | 'expired'
  /** In the form of RFC 3339. */
  readonly time: string
  /** Only for `given`, and only if it ends by itself. */
  readonly valid_until?: string
}

export interface DatedPermit extends Permit {
  readonly stamp: number
  readonly by?: AgentId
}

interface Subject {
  readonly vault: string
  readonly founder: AgentId
  readonly nowMs: number
}

/** The latest time that a `Date` can show. */
const timeMsMax = 8.64e15

export function consentRecords(
  permits: readonly DatedPermit[],
  { vault, founder, nowMs }: Subject,
): readonly ConsentRecord[] {
  // One that was dated in the future was written again, with the right time.
  const latestFirst = permits.toSorted((a, b) => b.stamp - a.stamp)
  const once = new Map(latestFirst.map((permit) => [`${permit.version} ${permit.agent}`, permit]))
  const sorted = [...once.values()].sort((a, b) => a.version - b.version)
  return [...Map.groupBy(sorted, ({ agent }) => agent).values()].flatMap((ofAgent) =>
    ofAgent.flatMap(({ version, agent, rules, stamp, by = founder }, i) =>
      rules.map((rule, at): ConsentRecord => {
        const validity = rule.untilMs === undefined ? {} : { valid_until: timeOf(rule.untilMs) }
        const given = { state: 'given', time: timeOf(wallMsOf(stamp)), ...validity } as const
        return {
          schema_version: 'myelin-consent/1',
          record_id: `${vault}/${version}/${at + 1}`,
          pii_principal_id: by,
          recipient: agent,
          purpose: rule.purpose ?? null,
          processing: rule.may,
          pii_information: { prefix: rule.prefix ?? '', except: rule.except ?? [] },
          withdrawal_method: `myelin vault revoke ${vault} ${agent}`,
          events: [given, ...endOf(rule, ofAgent[i + 1], nowMs)],
        }
      }),
    ),
  )
}

/** Empty while the rule holds. */
function endOf(
  { untilMs = Number.POSITIVE_INFINITY }: VaultRule,
  next: DatedPermit | undefined,
  nowMs: number,
): readonly ConsentEvent[] {
  const endMs = next === undefined ? nowMs : wallMsOf(next.stamp)
  if (untilMs < endMs) return [{ state: 'expired', time: timeOf(untilMs) }]
  if (next === undefined) return []
  return [{ state: next.rules.length === 0 ? 'withdrawn' : 'invalidated', time: timeOf(endMs) }]
}

function timeOf(ms: number): string {
  return new Date(Math.min(ms, timeMsMax)).toISOString()
}
