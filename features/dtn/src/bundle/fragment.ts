// Fragmentation and reassembly (RFC 9171 §5.8, §5.9). Reassembly returns exactly the bytes of the
// original bundle, so its security blocks stay valid.

import { equalBytes, err, ok, type Result } from '@myelin/base'
import { DtnError } from '../errors.ts'
import { fragmentsMax } from '../limits.ts'
import { type Block, blockFlags, payloadNumber } from './block.ts'
import { type Bundle, encodeBundle, payloadOf } from './bundle.ts'
import { bundleFlags, type PrimaryBlock } from './primary-block.ts'

/** Why fragments could not be reassembled. */
export type ReassemblyFault =
  /** The fragments do not belong to one bundle, or contradict each other about its length. */
  | 'fragment_stranger'
  /** Two fragments have different bytes for the same place. */
  | 'fragment_conflict'
  | 'fragment_missing'

/** Whether a bundle may be fragmented. */
export function mayBeFragmented({ flags }: PrimaryBlock): boolean {
  return (flags & bundleFlags.wholeOnly) === 0
}

/**
 * Divides a bundle, or a fragment of one, into bundles of at most `bytesMax`. Throws `DTN_BUNDLE`
 * if it must not be fragmented, or if its blocks leave no room for a payload.
 */
export function fragmentBundle(bundle: Bundle, bytesMax: number): readonly Bundle[] {
  const payload = payloadOf(bundle).data
  if (encodeBundle(bundle).length <= bytesMax) return [bundle]
  if (!mayBeFragmented(bundle.primary)) throw refusal('the bundle must not be fragmented')
  const fragments: Bundle[] = []
  for (let start = 0; start < payload.length; ) {
    const room = bytesMax - encodeBundle(partOf(bundle, start, start)).length - lengthGrowth
    if (room <= 0) throw refusal(`the blocks of the bundle alone take more than ${bytesMax} bytes`)
    if (fragments.length === fragmentsMax) throw refusal(`more than ${fragmentsMax} fragments`)
    const end = Math.min(payload.length, start + room)
    fragments.push(partOf(bundle, start, end))
    start = end
  }
  return fragments
}

/** Reassembles fragments in any order, overlapping or not. */
export function reassembleBundle(parts: readonly Bundle[]): Result<Bundle, ReassemblyFault> {
  const ordered = parts.toSorted((a, b) => offsetOf(a) - offsetOf(b))
  const [first] = ordered
  const totalBytes = first?.primary.fragment?.totalBytes
  if (first === undefined || totalBytes === undefined) return err('fragment_stranger')
  // The size is limited to what has arrived, whatever a fragment claims about the whole.
  const arrived = ordered.reduce((sum, part) => sum + payloadOf(part).data.length, 0)
  if (arrived < totalBytes) return err('fragment_missing')
  const payload = new Uint8Array(totalBytes)
  let covered = 0
  for (const part of ordered) {
    if (!isSibling(first.primary, part.primary)) return err('fragment_stranger')
    const { data } = payloadOf(part)
    const offset = offsetOf(part)
    if (offset > covered) return err('fragment_missing')
    const known = Math.min(covered - offset, data.length)
    const isSame = equalBytes(payload.subarray(offset, offset + known), data.subarray(0, known))
    if (!isSame) return err('fragment_conflict')
    payload.set(data.subarray(known), offset + known)
    covered = Math.max(covered, offset + data.length)
  }
  if (covered < totalBytes) return err('fragment_missing')
  const { fragment: _, ...primary } = first.primary
  const blocks = first.blocks.with(-1, { ...payloadOf(first), data: payload })
  return ok({ primary: { ...primary, flags: primary.flags & ~bundleFlags.fragment }, blocks })
}

/** How much the lengths of payload and offset may add to the head of a fragment. */
const lengthGrowth = 16

function partOf({ primary, blocks }: Bundle, start: number, end: number): Bundle {
  const { fragment = { offset: 0, totalBytes: blocks.at(-1)?.data.length ?? 0 } } = primary
  const offset = fragment.offset + start
  const kept = blocks.filter(({ number, flags }) => {
    return start === 0 || number === payloadNumber || (flags & blockFlags.replicate) !== 0
  })
  const payload = kept.at(-1) as Block
  return {
    primary: {
      ...primary,
      flags: primary.flags | bundleFlags.fragment,
      fragment: { offset, totalBytes: fragment.totalBytes },
    },
    blocks: kept.with(-1, { ...payload, data: payload.data.subarray(start, end) }),
  }
}

function isSibling(a: PrimaryBlock, b: PrimaryBlock): boolean {
  return (
    a.source === b.source &&
    a.destination === b.destination &&
    a.created.timeMs === b.created.timeMs &&
    a.created.sequence === b.created.sequence &&
    a.fragment?.totalBytes === b.fragment?.totalBytes
  )
}

function offsetOf({ primary }: Bundle): number {
  return primary.fragment?.offset ?? 0
}

function refusal(text: string): DtnError {
  return new DtnError('DTN_BUNDLE', text, { kind: 'usage' })
}
