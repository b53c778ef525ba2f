// Puts a letter together from its pieces. They wait in the store, because the mailbox forgets a mail
// once it is handled. Each sender has room for one letter.

import { concatBytes, equalBytes } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import type { VaultStore } from '../ports.ts'
import type { Piece } from './letter.ts'

/** Returns the letter if this piece was the last one missing. */
export function addPiece(store: VaultStore, from: AgentId, piece: Piece): Uint8Array | undefined {
  const { tag, index, count, part } = piece
  if (count === 1) return part
  const nameOf = (at: number) => `piece/${from}/${at}`
  store.write(() => store.keepRecord(nameOf(index), concatBytes(tag, part)))
  const parts: Uint8Array[] = []
  for (let at = count - 1; at >= 0; at -= 1) {
    const kept = store.record(nameOf(at))
    if (kept === undefined || !equalBytes(kept.subarray(0, tag.length), tag)) return undefined
    parts.unshift(kept.subarray(tag.length))
  }
  store.write(() => {
    for (let at = 0; at < count; at += 1) store.removeRecord(nameOf(at))
  })
  return concatBytes(...parts)
}
