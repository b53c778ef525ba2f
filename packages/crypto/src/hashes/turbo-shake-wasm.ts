// TurboSHAKE128 (RFC 9861) in one call, for long inputs and outputs. It runs in WebAssembly, whose memory is
// wiped before the call returns, and in JavaScript where that is missing.

import { refuseInFipsMode } from '../fips-mode.ts'
import { startModule } from '../wasm/assembler.ts'
import { blocksAt, encodeKeccak, type KeccakModule, rateBytes } from '../wasm/keccak.ts'
import { TurboShake128 } from './turbo-shake.ts'

export { TurboShake128 }

/** So much is handled at once. It fits one page, beside the state. */
const windowBytes = 128 * rateBytes

let started: { readonly module: KeccakModule | undefined } | undefined

/** Returns `length` bytes of the hash of all parts. `domain` is a number from 1 to 127 that separates uses. */
export function turboShake128(
  domain: number,
  parts: readonly Uint8Array[],
  length: number,
): Uint8Array {
  refuseInFipsMode('TurboSHAKE')
  const module = keccakModule()
  if (module === undefined)
    return parts.reduce((hash, part) => hash.update(part), new TurboShake128(domain)).read(length)
  const output = new Uint8Array(length)
  const window = new Uint8Array(module.memory.buffer, blocksAt, windowBytes)
  try {
    const end = absorb(module, window, { domain, parts })
    output.set(window.subarray(end - rateBytes, end).subarray(0, length))
    for (let at = rateBytes; at < length; at += windowBytes) {
      const wanted = Math.min(windowBytes, length - at)
      window.fill(0)
      module.duplex(blocksAt + wanted)
      output.set(window.subarray(0, wanted), at)
    }
    return output
  } finally {
    new Uint8Array(window.buffer, 0, blocksAt + windowBytes).fill(0)
  }
}

/** The one instance of the process, or undefined where WebAssembly cannot run. */
export function keccakModule(): KeccakModule | undefined {
  started ??= { module: startModule<KeccakModule>(encodeKeccak) }
  return started.module
}

/** Returns where the last block ends in the window. That block then holds the first output. */
function absorb(
  module: KeccakModule,
  window: Uint8Array,
  { domain, parts }: { readonly domain: number; readonly parts: readonly Uint8Array[] },
): number {
  let filled = 0
  for (const part of parts) {
    for (let at = 0; at < part.length; ) {
      const piece = part.subarray(at, at + windowBytes - filled)
      window.set(piece, filled)
      at += piece.length
      filled = (filled + piece.length) % windowBytes
      if (filled === 0) module.duplex(blocksAt + windowBytes)
    }
  }
  // §2.2: the domain follows the message, and the last byte of that block gets its highest bit.
  const end = filled - (filled % rateBytes) + rateBytes
  window.fill(0, filled, end)
  window[filled] = domain
  window[end - 1]! ^= 0x80
  module.duplex(blocksAt + end)
  return end
}
