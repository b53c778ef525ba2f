// Leases: who works on what. An assistant reserves names or path patterns of a project for some
// time, alone or together with others. Each lease has a fencing number that is higher than that of
// every earlier lease, so a system that remembers the highest number can refuse a holder that has
// lost its lease without noticing. Pure: the caller keeps the rows.

import { custom } from '@myelin/base/check'
import { type AgentId, parseAgentId } from '@myelin/identity'
import { checks, type Schema } from '@myelin/wire'
import {
  addressBytesMax,
  clockSkewMsMax,
  fenceAheadMsMax,
  leaseMsMax,
  leasesMax,
  patternBytesMax,
  projectBytesMax,
} from './limits.ts'
import { normalPattern, patternsOverlap } from './path-pattern.ts'
import { plainLine } from './plain-text.ts'
import { isSameProject } from './project-key.ts'

/** The project of the leases of assistants that have none. No folder is likely to have this name. */
export const noProject = '(none)'

export interface Lease {
  /** The key of the project: its name, and for a folder a `#` with hashes that identify it. */
  readonly project: string
  readonly pattern: string
  readonly holder: AgentId
  /** The address of the holder, for people and models. */
  readonly holderName: string
  readonly isShared: boolean
  readonly fence: number
  readonly sinceMs: number
  readonly untilMs: number
  /** Set if another owner may have chosen its pattern. It does not travel. */
  readonly isForeign?: true
}

export interface LeaseWish {
  readonly project: string
  readonly pattern: string
  readonly holder: AgentId
  readonly holderName: string
  readonly isShared: boolean
  readonly forMs: number
}

/** `by` are the leases of others that stand against it. There are none if the keeper is full. */
export type LeaseDecision =
  | { readonly isHeld: true; readonly lease: Lease }
  | { readonly isHeld: false; readonly by: readonly Lease[] }

/** Accepts the id of an agent, an assistant or an owner. */
export const agentId = custom<AgentId>(
  'an agent id',
  (value) => typeof value === 'string' && parseAgentId(value).ok,
)

/** What a lease must be like, wherever it comes from and wherever it goes. */
export const leaseSchema: Schema<Omit<Lease, 'isForeign'>> = {
  project: checks.text(projectBytesMax),
  pattern: checks.text(patternBytesMax),
  holder: agentId,
  holderName: checks.text(addressBytesMax),
  isShared: checks.flag,
  fence: checks.count,
  sinceMs: checks.count,
  untilMs: checks.count,
}

/** The one form of a pattern, or of a path that is compared with patterns. */
export function leasePattern(written: string): string {
  return normalPattern(plainLine(written))
}

/**
 * Reads a lease that another machine has told at `nowMs`, or that was stored. Returns undefined if
 * no honest keeper can have granted it by then.
 */
export function readLease(told: unknown, nowMs: number): Lease | undefined {
  if (!isLease(told)) return undefined
  const { holder, holderName, isShared, fence } = told
  const lastMs = nowMs + leaseMsMax
  if (told.untilMs > lastMs + clockSkewMsMax || fence > nowMs + fenceAheadMsMax) return undefined
  const lease = {
    project: plainLine(told.project),
    pattern: leasePattern(told.pattern),
    holder,
    holderName,
    isShared,
    fence,
    sinceMs: Math.min(told.sinceMs, nowMs),
    untilMs: Math.min(told.untilMs, lastMs),
  }
  return isLease(lease) ? lease : undefined
}

function isLease(value: unknown): value is Lease {
  const fields: Readonly<Record<string, unknown>> = Object(value)
  return Object.entries(leaseSchema).every(([name, check]) => check.accepts(fields[name]))
}

/** Takes a lease, or renews one that the holder has. The number of a renewed lease stays. */
export function takeLease(
  held: readonly Lease[],
  wish: LeaseWish,
  { nowMs, lastFence }: { readonly nowMs: number; readonly lastFence: number },
): LeaseDecision {
  const valid = held.filter((lease) => lease.untilMs > nowMs)
  const by = conflictsOf(valid, wish)
  if (by.length > 0) return { isHeld: false, by }
  const { forMs, ...rest } = wish
  const own = valid.find((lease) => isSame(lease, wish))
  if (own === undefined && valid.length >= leasesMax) return { isHeld: false, by: [] }
  // Another machine that keeps the leases later begins above this number, because time goes on.
  const fence = own?.fence ?? Math.max(lastFence + 1, nowMs)
  const untilMs = nowMs + Math.min(forMs, leaseMsMax)
  const lease = { ...rest, fence, sinceMs: own?.sinceMs ?? nowMs, untilMs }
  return { isHeld: true, lease }
}

/** The leases of others that do not allow this one. */
export function conflictsOf(
  held: readonly Lease[],
  wish: Pick<LeaseWish, 'project' | 'pattern' | 'holder' | 'isShared'>,
): readonly Lease[] {
  return held.filter(
    (lease) =>
      lease.holder !== wish.holder &&
      !(lease.isShared && wish.isShared) &&
      isSameProject(lease.project, wish.project) &&
      patternsOverlap(lease.pattern, wish.pattern),
  )
}

export function isSame(
  a: Pick<Lease, 'project' | 'pattern' | 'holder'>,
  b: Pick<Lease, 'project' | 'pattern' | 'holder'>,
): boolean {
  return a.project === b.project && a.pattern === b.pattern && a.holder === b.holder
}
