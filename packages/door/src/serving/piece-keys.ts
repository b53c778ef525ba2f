// All pieces of a message have to reach one program, also if several share its type. So each begins
// with a mark and the key of that program (spec/sdk-protocol.md, "Tensors in pieces"). Pure.

import { Buffer } from '#platform'

/** It is not UTF-8, so no text begins like it. */
const mark = Buffer.from('\xffmyelin pieces\x00\x01', 'latin1')
const keyBytes = 8

/** A sender uses it to begin, when it does not know the program yet. */
export const anyKey = '0'.repeat(2 * keyBytes)

/** The key in hex, or undefined for a payload without the mark. */
export function pieceKeyOf(payload: unknown): string | undefined {
  if (!(payload instanceof Uint8Array) || payload[0] !== mark[0]) return undefined
  const head = Buffer.from(payload.subarray(0, mark.length + keyBytes))
  return mark.equals(head.subarray(0, mark.length)) ? head.toString('hex', mark.length) : undefined
}
