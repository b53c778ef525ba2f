// Prepares a stored bundle for the next node: its age and hop count are updated, and it is
// fragmented for the link.

import { encryptedBlocks } from '../bpsec/security-block.ts'
import { type Bundle, decodeBundle } from '../bundle/bundle.ts'
import type { Endpoint } from '../bundle/endpoint.ts'
import { readExtensions, withExtensions } from '../bundle/extension-blocks.ts'
import { fragmentBundle, mayBeFragmented } from '../bundle/fragment.ts'
import type { ReportReason } from '../bundle/status-report.ts'
import type { HeldBundle } from './held-bundle.ts'

export interface Onward {
  readonly node: Endpoint
  readonly nowMs: number
  /** The copies that the next node may create. */
  readonly copies: number
  readonly bundleBytesMax: number
}

/** Returns the parts to send, or why the bundle ends here. */
export function onwardBundles(
  held: HeldBundle,
  stored: Uint8Array | undefined,
  { node, nowMs, copies, bundleBytesMax }: Onward,
): readonly Bundle[] | ReportReason {
  if (held.expiresMs <= nowMs) return 'lifetime_expired'
  const decoded = stored && decodeBundle(stored)
  const encrypted = decoded?.ok ? encryptedBlocks(decoded.value) : undefined
  if (!decoded?.ok || !encrypted?.ok) return 'storage_depleted'
  const extensions = readExtensions(decoded.value, encrypted.value)
  if (typeof extensions === 'string') return 'block_unintelligible'
  const { hops, ageMs = 0 } = extensions
  // RFC 9171 §4.4.3: the count would exceed the limit.
  if (hops !== undefined && hops.count >= hops.limit) return 'hop_limit_exceeded'
  const isCounted = copies > 1 || extensions.copies !== undefined
  const next = withExtensions(decoded.value, {
    previousNode: node,
    ageMs: ageMs + Math.max(0, nowMs - held.arrivedMs),
    hops: hops && { limit: hops.limit, count: hops.count + 1 },
    copies: isCounted ? copies : undefined,
  })
  if (held.bytes + headGrowth <= bundleBytesMax) return [next]
  return mayBeFragmented(next.primary) ? fragmentBundle(next, bundleBytesMax) : 'no_route'
}

/** How much the extension blocks may grow at one hop. */
const headGrowth = 2048
