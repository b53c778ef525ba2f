// What the health report says of the anchors of the audit log.

import type { AnchorState, AuditAnchors } from '@myelin/audit'
import type { FeatureHealth } from '@myelin/feature'
import type { Configuration } from '../configuration/config-settings.ts'
import { spanText } from './health-lines.ts'

/** Besides a second interval, which is for retries, an anchor gets the time of its two requests. */
const graceMs = 60_000
const investigate =
  'find the cause with "myelin audit verify --anchored --rekor URL" and your backups; then stop the agent, and delete audit-anchor in its home'

type AnchorSettings = Pick<Configuration['audit'], 'file' | 'rekorUrl' | 'anchorIntervalMs'>

export function anchorLines(
  { state, size, cautions, failure }: AuditAnchors['status'],
  now: { readonly nowMs: number; readonly audit: AnchorSettings },
): readonly FeatureHealth[] {
  const age = anchorAgeLine(state, { ...now, size })
  const lines = [{ ...age, says: [age.says, ...cautions].join('; ') }]
  if (failure === undefined) return lines
  const says = `anchoring fails: ${failure}`
  const mend = 'check Rekor, the time authority and their settings; the agent tries again'
  return [...lines, { about: 'audit', check: 'anchoring', state: 'warning', says, mend }]
}

/** `size` is that of the log. */
function anchorAgeLine(
  state: AnchorState,
  now: { readonly size: number; readonly nowMs: number; readonly audit: AnchorSettings },
): FeatureHealth {
  const waiting = Math.max(0, now.size - state.size)
  const forMs = waiting === 0 ? 0 : Math.max(0, now.nowMs - state.coveredMs)
  const figures = { unanchored_entries: waiting, unanchored_seconds: Math.floor(forMs / 1000) }
  const line = { about: 'audit', check: 'anchor-age', figures }
  const latest =
    state.index === undefined
      ? 'the log has no anchor yet'
      : `entry ${state.index} of Rekor covers ${state.size} of the log's ${now.size} entries`
  if (state.lost !== undefined) {
    const says = `the anchored log ${state.lost} was deleted or replaced`
    return { ...line, state: 'warning', says, mend: investigate }
  }
  if (now.size < state.size || state.broken !== undefined) {
    const says =
      now.size < state.size
        ? `the log was cut off: ${latest}`
        : `the log does not match its anchor, entry ${state.broken} of Rekor`
    return { ...line, state: 'warning', says, mend: investigate }
  }
  if (forMs <= 2 * now.audit.anchorIntervalMs + graceMs)
    return { ...line, state: 'ok', says: latest }
  const says = `an anchor is overdue: ${latest}, and the last ${spanText(forMs)} brought none`
  const mend = 'run the agent, and check that it reaches audit.rekorUrl and audit.timestampUrl'
  return { ...line, state: 'warning', says, mend }
}

/** For an agent that is not running. Nothing if there is no log yet. Rejects if it cannot be read. */
export async function restingAnchors(
  home: string,
  audit: AnchorSettings,
  nowMs: number,
): Promise<readonly FeatureHealth[]> {
  if (audit.rekorUrl === undefined) return []
  const noted = await (await import('@myelin/audit/noted-anchors')).notedAnchors(home, audit)
  if (noted === undefined) return []
  const { state, size } = noted
  if (state !== undefined)
    return anchorLines({ state, size, cautions: [], failure: state.failure }, { nowMs, audit })
  const says = 'an anchor is overdue: the agent has not run since it was told to anchor this log'
  return [{ about: 'audit', check: 'anchor-age', state: 'warning', says, mend: 'myelin up' }]
}
