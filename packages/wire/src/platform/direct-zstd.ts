// Calls the libzstd of Node.js directly for short data. node:zlib makes a stream and a context for each call, which takes longer
// than the work on a few kilobytes. A context is reused, but no frame refers to the data of another.
//
// libzstd keeps to the sizes that it is given. Its contexts and all data lie in one buffer, which lives as long as the engine.

import { loadNodeFfi, type NodeFfi } from '@myelin/base/system'
import { zstdLevel } from '../limits.ts'

export interface ZstdEngine {
  /** Returns one frame, or undefined if the data is too long. */
  compress(bytes: Uint8Array): Uint8Array | undefined
  /** Returns undefined if the frame or its content is too long, or if it is no frame of `length` bytes. */
  decompress(frame: Uint8Array, length: number): Uint8Array | undefined
}

/** For longer data, the work takes more time than node:zlib adds. */
const engineBytesMax = 16_384
/** More than ZSTD_compressBound adds to that. */
const frameOverheadBytes = 512

const [address, size] = ['pointer', 'uint64'] as const
const definitions = {
  ZSTD_estimateCCtxSize: { arguments: ['int32'], return: size },
  ZSTD_estimateDCtxSize: { arguments: [], return: size },
  ZSTD_initStaticCCtx: { arguments: [address, size], return: address },
  ZSTD_initStaticDCtx: { arguments: [address, size], return: address },
  ZSTD_compressCCtx: { arguments: [address, address, size, address, size, 'int32'], return: size },
  ZSTD_decompressDCtx: { arguments: [address, address, size, address, size], return: size },
} as const

/** Null if it was looked for and not found. */
let engine: ZstdEngine | null | undefined

/** Returns undefined if libzstd cannot be reached. */
export function directZstd(): ZstdEngine | undefined {
  if (engine === undefined) {
    const ffi = loadNodeFfi()
    engine = (ffi && zstdOver(ffi)) ?? null
  }
  return engine ?? undefined
}

function zstdOver(ffi: NodeFfi): ZstdEngine | undefined {
  try {
    // Functions are valid as long as the library is referenced, which the engine's closures do.
    const library = ffi.dlopen(null, definitions)
    const room = engineBytesMax + frameOverheadBytes
    const compressorBytes = aligned(library.functions.ZSTD_estimateCCtxSize(zstdLevel))
    const decompressorBytes = aligned(library.functions.ZSTD_estimateDCtxSize())
    const memory = new Uint8Array(2 * room + Number(compressorBytes + decompressorBytes))
    const input = ffi.getRawPointer(memory)
    const [output, contexts] = [input + BigInt(room), input + BigInt(2 * room)]
    const compressor = library.functions.ZSTD_initStaticCCtx(contexts, compressorBytes)
    const decompressor = library.functions.ZSTD_initStaticDCtx(
      contexts + compressorBytes,
      decompressorBytes,
    )
    if (!compressor || !decompressor) return undefined
    /** An error is a number near 2^64. Nothing of the data remains in the buffers. */
    const take = (inputBytes: number, written: bigint): Uint8Array | undefined => {
      const length = Number(written)
      const result = length > room ? undefined : memory.slice(room, room + length)
      memory.fill(0, 0, inputBytes).fill(0, room, room + Math.min(length, room))
      return result
    }
    return {
      compress: (bytes) => {
        if (bytes.length > engineBytesMax) return undefined
        memory.set(bytes)
        const { ZSTD_compressCCtx: run } = library.functions
        const length = BigInt(bytes.length)
        return take(bytes.length, run(compressor, output, BigInt(room), input, length, zstdLevel))
      },
      decompress: (frame, length) => {
        if (frame.length > room || length > engineBytesMax) return undefined
        memory.set(frame)
        const { ZSTD_decompressDCtx: run } = library.functions
        const written = run(decompressor, output, BigInt(length), input, BigInt(frame.length))
        const result = take(frame.length, written)
        return result?.length === length ? result : undefined
      },
    }
  } catch {
    return undefined
  }
}

/** A context has to begin at a multiple of eight. */
function aligned(bytes: bigint): bigint {
  return (bytes + 7n) & ~7n
}
