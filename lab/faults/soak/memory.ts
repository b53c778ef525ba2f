// What this process holds, after a collection, so that garbage is not taken for a leak.

import { getHeapCodeStatistics } from 'node:v8'

export interface MemorySample {
  /** Without compiled code, which grows for as long as functions run for the first time or are optimized. */
  readonly heapBytes: number
  readonly codeBytes: number
  /** Buffers outside of the heap. */
  readonly externalBytes: number
  readonly rssBytes: number
}

/** What the collector and the allocator may make of a heap that does not grow. */
const growthBytesMax = 16 * 2 ** 20

/**
 * How much more is held at the end than at the beginning, in bytes: the lowest of the last third of the samples less that of
 * the first, as what is under way comes and goes. Undefined where that is nothing to speak of, or the samples are too few.
 */
export function growthOf(held: readonly number[]): number | undefined {
  const third = Math.floor(held.length / 3)
  if (third < 3) return undefined
  const growth = Math.min(...held.slice(-third)) - Math.min(...held.slice(1, third))
  return growth > growthBytesMax ? growth : undefined
}

export async function memorySample(): Promise<MemorySample> {
  const { gc } = globalThis as { gc?: () => void }
  // Finalizers of the first collection free what the second one finds.
  for (let i = 0; i < 2; i += 1) {
    gc?.()
    await new Promise((resolve) => setImmediate(resolve))
  }
  const { heapUsed, external, rss } = process.memoryUsage()
  const { code_and_metadata_size: code, bytecode_and_metadata_size: bytecode } =
    getHeapCodeStatistics()
  const codeBytes = code + bytecode
  return { heapBytes: heapUsed - codeBytes, codeBytes, externalBytes: external, rssBytes: rss }
}
