// What an agent remembers of its anchors. Nothing in it can make a verification pass.

import { emptyBytes, hexDecode, type Store, utf8Encode } from '@myelin/base'
import { fileStore } from '@myelin/base/system'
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
  /** The name of an anchored log that is gone. Later anchors do not mend that either. */
  readonly lost?: string
  /** The addresses of other shards of Rekor in which the agent has anchored before. */
  readonly earlierUrls?: readonly string[]
  /** Why the last attempt has failed. */
  readonly failure?: string | undefined
  /** When no entry was last without an anchor, or anchoring began, as Unix time in ms. */
  readonly coveredMs: number
}

/** Undefined if no log was ever to be anchored, or the file is damaged. */
export async function loadAnchorState(store: Store): Promise<AnchorState | undefined> {
  try {
    const bytes = await store.get(stateName)
    const state: AnchorState = JSON.parse(Buffer.from(bytes ?? []).toString())
    const isSound = Number.isSafeInteger(state.size) && Number.isFinite(state.coveredMs)
    return isSound && typeof state.of === 'string' ? state : undefined
  } catch {
    return undefined
  }
}

export interface PresentLog {
  readonly origin: string
  readonly rekorUrl: string | undefined
  readonly head: TreeHead
  prove(range: MerkleRange): readonly Uint8Array[] | Promise<readonly Uint8Array[]>
}

/** With another log or Rekor, anchoring starts anew, but what was found wrong stays. */
export async function continuedState(
  known: AnchorState,
  log: PresentLog,
  nowMs: number,
): Promise<AnchorState> {
  const [origin = ''] = known.of.split(' ', 1)
  const earlierUrls = anchoredUrlsOf(known)
  const isSameLog = origin === log.origin
  const state = isSameLog ? await comparedWithLog(known, log) : known
  const of = `${log.origin} ${log.rekorUrl}`
  if (of === known.of) return state
  const { broken, lost = isSameLog || earlierUrls.length === 0 ? undefined : origin } = state
  return {
    of,
    size: 0,
    coveredMs: nowMs,
    earlierUrls,
    ...(broken !== undefined && { broken }),
    ...(lost && { lost }),
  }
}

export function anchoredUrlsOf({ of, index, earlierUrls = [] }: AnchorState): string[] {
  return [
    ...new Set([...earlierUrls, ...(index === undefined ? [] : [of.slice(of.indexOf(' ') + 1)])]),
  ]
}

/** The shards of Rekor in which the agent of a home has anchored. */
export async function notedAnchorUrls(home: string): Promise<string[]> {
  const state = await loadAnchorState(fileStore(home))
  return state === undefined ? [] : anchoredUrlsOf(state)
}

/** For a restored home, whose old log was set aside on purpose. */
export async function forgetAnchors(store: Store): Promise<void> {
  await store.delete(stateName)
}

/** Notes it if the log does not begin with the anchored entries. */
async function comparedWithLog(
  state: AnchorState,
  { head, prove }: PresentLog,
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
