// What an agent remembers of its anchors. Verification never reads this, but only Rekor.

import { emptyBytes, hexDecode, type Store, utf8Encode } from '@myelin/base'
import { type MerkleRange, type TreeHead, verifyMerkleConsistency } from '@myelin/crypto'

const stateName = 'audit-anchor'

export interface AnchorState {
  /** The name of the log and the address of Rekor. With others, anchoring starts anew. */
  readonly of: string
  /** The entries that the latest anchor covers, and its number in Rekor. */
  readonly size: number
  readonly index?: number
  /** The root of those entries, in hexadecimal. */
  readonly root?: string
  /** The number in Rekor of an anchor that the log was found not to match. Later anchors do not mend that. */
  readonly broken?: number
  /** When no entry was last without an anchor, or anchoring began, as Unix time in ms. */
  readonly coveredMs: number
}

/** Undefined if this log was never to be anchored in this Rekor, or the file is damaged. */
export async function loadAnchorState(store: Store, of: string): Promise<AnchorState | undefined> {
  try {
    const bytes = await store.get(stateName)
    const state: AnchorState = JSON.parse(Buffer.from(bytes ?? []).toString())
    const isSound = Number.isSafeInteger(state.size) && Number.isFinite(state.coveredMs)
    return isSound && state.of === of ? state : undefined
  } catch {
    return undefined
  }
}

/** Notes it if the log does not begin with the anchored entries. `prove` gives the proof that it does. */
export async function comparedWithLog(
  state: AnchorState,
  head: TreeHead,
  prove: (range: MerkleRange) => readonly Uint8Array[] | Promise<readonly Uint8Array[]>,
): Promise<AnchorState> {
  const { size, root, index, broken } = state
  if (root === undefined || index === undefined || broken !== undefined) return state
  const older = { size, root: hexDecode(root) ?? emptyBytes }
  const proof = size < head.size ? await prove({ start: 0, end: size, size: head.size }) : []
  const isMatch = size <= head.size && verifyMerkleConsistency(older, head, proof)
  return isMatch ? state : { ...state, broken: index }
}

export function saveAnchorState(store: Store, state: AnchorState): Promise<void> {
  return store.put(stateName, utf8Encode(JSON.stringify(state)))
}
