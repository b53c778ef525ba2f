// The one buffer of this thread into which transports read for receivers that borrow their chunks.
// New memory for each read costs more than the read. Reads come from the event loop and never nest,
// so one buffer is enough.

import { readBytesMax } from './limits.ts'

let buffer: Uint8Array | undefined

/** No chunk covers all of its memory, so no receiver can take one for memory of its own. */
export function readBuffer(): Uint8Array {
  buffer ??= new Uint8Array(readBytesMax + 1).subarray(0, readBytesMax)
  return buffer
}
