// What a node remembers about a bundle without its bytes, and how its lifetime is calculated.

import type { Bundle } from '../bundle/bundle.ts'
import { payloadOf } from '../bundle/bundle.ts'
import { type Endpoint, nodeOf } from '../bundle/endpoint.ts'
import type { Extensions } from '../bundle/extension-blocks.ts'
import { dtnEpochMs, type FragmentPlace, type PrimaryBlock } from '../bundle/primary-block.ts'
import { clockSkewMsMax } from '../limits.ts'
import type { BundleId } from './ports.ts'

export interface HeldBundle {
  readonly id: BundleId
  readonly primary: PrimaryBlock
  /** Size of the whole bundle, in bytes. */
  readonly bytes: number
  readonly payloadBytes: number
  readonly arrivedMs: number
  readonly expiresMs: number
  readonly from: Endpoint
  copies: number
  /** Neighbours that have the bundle or have refused it. */
  readonly passed: Set<Endpoint>
  /** Whether the bundle is not durable yet, being handled, or moving to a neighbour. */
  isBusy: boolean
  /** Resolves when it is durable; undefined after that. */
  stored: Promise<void> | undefined
}

/** The id contains spaces, which endpoints do not, so two bundles never have the same. */
export function bundleIdOf({ primary, blocks }: Bundle): BundleId {
  const { source, created, fragment } = primary
  const whole = `${source} ${created.timeMs} ${created.sequence}`
  if (fragment === undefined) return whole
  // The id includes the claimed length of the whole bundle, so a fragment with a false one cannot
  // displace others.
  return `${whole} ${fragment.offset}+${blocks.at(-1)?.data.length ?? 0}/${fragment.totalBytes}`
}

/** Returns the id of the bundle to which a fragment belongs. */
export function wholeIdOf({ source, created }: PrimaryBlock): BundleId {
  return `${source} ${created.timeMs} ${created.sequence}`
}

export type LifetimeFault = 'bundle_expired' | 'bundle_age_missing' | 'bundle_from_future'

export interface LifetimeLimits {
  readonly lifetimeMsMax: number
  /** Without a clock, only the age in the bundle counts. */
  readonly hasClock: boolean
}

/**
 * Returns when the bundle expires, in Unix time of this node in ms. Both creation time and age are
 * claims, and the earlier end counts.
 */
export function expiryOf(
  { created, lifetimeMs }: PrimaryBlock,
  { ageMs }: Extensions,
  nowMs: number,
  { lifetimeMsMax, hasClock }: LifetimeLimits,
): number | LifetimeFault {
  const lifetime = Math.min(Number(lifetimeMs), lifetimeMsMax)
  const createdMs = Number(created.timeMs) + dtnEpochMs
  // RFC 9171 §4.4.2: without a creation time, only the age can end a bundle.
  const isTimed = created.timeMs !== 0
  if (!isTimed && ageMs === undefined) return 'bundle_age_missing'
  if (isTimed && hasClock && createdMs > nowMs + clockSkewMsMax) return 'bundle_from_future'
  const byAge = nowMs + lifetime - (ageMs ?? 0)
  const byClock = isTimed && hasClock ? createdMs + lifetime : byAge
  const expiresMs = Math.min(byAge, byClock)
  return expiresMs <= nowMs ? 'bundle_expired' : expiresMs
}

export function routedOf({ primary, copies }: HeldBundle) {
  return { source: nodeOf(primary.source), destination: nodeOf(primary.destination), copies }
}

/** Returns the place of a fragment's bytes. */
export function rangeOf({ primary, payloadBytes }: HeldBundle): FragmentPlace & { end: number } {
  const fragment = primary.fragment ?? { offset: 0, totalBytes: payloadBytes }
  return { ...fragment, end: fragment.offset + payloadBytes }
}

export function heldOf(
  bundle: Bundle,
  rest: Pick<HeldBundle, 'id' | 'bytes' | 'arrivedMs' | 'expiresMs' | 'from' | 'copies'>,
): HeldBundle {
  const payloadBytes = payloadOf(bundle).data.length
  return {
    ...rest,
    primary: bundle.primary,
    payloadBytes,
    passed: new Set(),
    isBusy: false,
    stored: undefined,
  }
}
