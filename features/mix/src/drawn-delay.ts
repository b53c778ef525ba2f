// Delays that an agent draws itself, instead of taking those of the senders, in a way that it can prove. A
// verifiable random function gives one value a minute, and each packet's delay follows from that and its tag.
// Only the sender knows the tag, so only the sender can check the delay.

import { ByteWriter, utf8Encode } from '@myelin/base'
import { hmac } from '@myelin/crypto'
import { exponentialFrom } from '@myelin/onion'

const purpose = utf8Encode('myelin 2026 mix delay')

/** What the function gets for packets that were made in the same minute. */
export function delayInput(madeMs: number): Uint8Array {
  return new ByteWriter(purpose.length + 4)
    .put(purpose)
    .u32(Math.floor(madeMs / 60_000))
    .finish()
}

/** `output` is the value of the function, and `tag` that of the packet. */
export function drawnDelay(output: Uint8Array, tag: Uint8Array, meanMs: number): number {
  return exponentialFrom(meanMs, hmac('sha256', output, tag))
}
