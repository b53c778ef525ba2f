// Memory for the copies of large messages that wait to be sent, shared by all sessions. New memory
// for each would cause full garbage collections.

import { ownBytes } from '@myelin/base'
import { spareSlackMax, sparesBytesMax } from '../limits.ts'
import { release } from '../records/release.ts'

const spares: Uint8Array[] = []
let sparesBytes = 0

export function takeSpare(bytes: number, slackMax: number = spareSlackMax): Uint8Array {
  const at = spares.findLastIndex(({ length }) => length >= bytes && length <= slackMax * bytes)
  return at < 0 ? ownBytes(2 ** Math.ceil(Math.log2(bytes))) : remove(at)
}

/** The oldest make room, and are freed at once. No view of `spare` may be used afterwards. */
export function keepSpare(spare: Uint8Array): void {
  sparesBytes += spare.length
  if (spare.length > sparesBytesMax) spares.unshift(spare)
  else spares.push(spare)
  while (sparesBytes > sparesBytesMax) release(remove(0))
}

function remove(at: number): Uint8Array {
  const [spare] = spares.splice(at, 1) as [Uint8Array]
  sparesBytes -= spare.length
  return spare
}
