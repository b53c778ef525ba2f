// What machines ask the keeper of leases, and what it answers. Both travel as JSON, and are read
// here before anything is believed.

import { AssistantError } from '../../errors.ts'
import {
  isSame,
  type Lease,
  type LeaseWish,
  leasePattern,
  leaseSchema,
  readLease,
} from '../../leases.ts'
import { leaseMsMax, leasesToldMax } from '../../limits.ts'
import { plainLine } from '../../plain-text.ts'
import { isSameProject } from '../../project-key.ts'
import { overlapWith } from './bounded-overlap.ts'

export type LeaseKey = Pick<Lease, 'project' | 'pattern' | 'holder'>
export type Heir = Pick<Lease, 'holder' | 'holderName'>

export type LeaseCall =
  | { readonly kind: 'take'; readonly wish: LeaseWish }
  | { readonly kind: 'hand'; readonly wish: LeaseWish; readonly heir: Heir }
  | { readonly kind: 'release'; readonly lease: LeaseKey }

export type LeaseWishCall = Exclude<LeaseCall, { kind: 'release' }>

export interface LeaseAnswer {
  readonly isHeld: boolean
  /** The lease itself, or those that stand against it. */
  readonly leases: readonly Lease[]
}

type Fields = Readonly<Record<string, unknown>>

/** Returns the call in its normal form, with no other fields; undefined if it is none. */
export function readLeaseCall(value: unknown): LeaseCall | undefined {
  const { kind, wish: wished, heir: named, lease }: Fields = Object(value)
  if (kind === 'release') {
    const key = readKey(Object(lease))
    return key && { kind, lease: key }
  }
  const wish = readWish(Object(wished))
  if (kind === 'take') return wish && { kind, wish }
  const heir = readHeir(Object(named))
  return kind === 'hand' ? wish && heir && { kind, wish, heir } : undefined
}

/** The same for a call of an assistant here. Throws `ASSISTANT_LEASE`. */
export function requireLeaseCall(value: LeaseCall): LeaseCall {
  const call = readLeaseCall(value)
  if (call !== undefined) return call
  throw new AssistantError('ASSISTANT_LEASE', 'this is no valid lease', { kind: 'usage' })
}

/** Returns undefined for an answer that an honest keeper does not give to this call. */
export function readLeaseAnswer(
  value: unknown,
  call: LeaseCall,
  nowMs: number,
): LeaseAnswer | undefined {
  if (call.kind === 'release') return { isHeld: false, leases: [] }
  const { isHeld, leases: told }: Fields = Object(value)
  if (typeof isHeld !== 'boolean' || !Array.isArray(told)) return undefined
  const leases = told.slice(0, leasesToldMax).flatMap((one) => readLease(one, nowMs) ?? [])
  const wanted = wantedBy(call)
  if (!isHeld) {
    const against = rivalsOf(leases, wanted)
    return against.length === 0 && told.length > 0 ? undefined : { isHeld, leases: against }
  }
  const granted = leases.find((one) => isSame(one, wanted) && one.isShared === wanted.isShared)
  return granted && { isHeld, leases: [granted] }
}

/** The lease that a call is to result in. */
export function wantedBy(call: LeaseWishCall): LeaseWish {
  return call.kind === 'hand' ? { ...call.wish, ...call.heir } : call.wish
}

/** The leases that do not allow a call. The one that it hands over is none of them. */
export function standingAgainst(leases: readonly Lease[], call: LeaseWishCall): readonly Lease[] {
  const against = rivalsOf(leases, wantedBy(call))
  return against.filter((lease) => !isSame(lease, call.wish))
}

/** The same for two leases exactly if one takes the place of the other. */
export function keyText({ project, pattern, holder }: LeaseKey): string {
  return `${holder}\n${project}\n${pattern}`
}

/** The project, the pattern and the assistant that calls. */
export function keyOf(call: LeaseCall): LeaseKey {
  return call.kind === 'release' ? call.lease : call.wish
}

/** The leases of others that do not allow a wish, in bounded time. */
function rivalsOf(leases: readonly Lease[], wish: LeaseWish): readonly Lease[] {
  const overlaps = overlapWith(wish.pattern)
  return leases.filter(
    ({ holder, isShared, project, pattern }) =>
      holder !== wish.holder &&
      !(isShared && wish.isShared) &&
      isSameProject(project, wish.project) &&
      overlaps(pattern),
  )
}

function readKey({ project: written, pattern: path, holder }: Fields): LeaseKey | undefined {
  // The limits come first, so that nothing long is worked on.
  if (!leaseSchema.project.accepts(written) || !leaseSchema.pattern.accepts(path)) return undefined
  const [project, pattern] = [plainLine(written), leasePattern(path)]
  const isFitting = leaseSchema.project.accepts(project) && leaseSchema.pattern.accepts(pattern)
  return isFitting && leaseSchema.holder.accepts(holder) ? { project, pattern, holder } : undefined
}

function readHeir({ holder, holderName }: Fields): Heir | undefined {
  const isHeir = leaseSchema.holder.accepts(holder) && leaseSchema.holderName.accepts(holderName)
  return isHeir ? { holder, holderName } : undefined
}

function readWish(fields: Fields): LeaseWish | undefined {
  const { isShared, forMs } = fields
  if (typeof isShared !== 'boolean' || typeof forMs !== 'number' || !(forMs >= 1)) return undefined
  const [key, heir] = [readKey(fields), readHeir(fields)]
  return key && heir && { ...key, ...heir, isShared, forMs: Math.min(Math.ceil(forMs), leaseMsMax) }
}
