// Cuts a message into frames, and puts frames together again. A message is sent in rounds: the first
// has its data and some parity, and each later one has parity that was not sent before. So the
// recipient need not say what it lacks, and every frame that arrives brings it closer.

import { concatBytes, RecentMap } from '@myelin/base'
import { decodeShards, encodeShard } from './erasure-code.ts'
import { type Frame, layoutOf } from './frame.ts'
import { assembliesMax, parityShare } from './limits.ts'
import type { Message } from './message.ts'

/** Returns the frames of a round, counted from 0, which may travel `hops` hops. */
export function framesOf(message: Message, round: number, hops: number): Frame[] {
  const { source, destination, id, bytes } = message
  const { blocks, shards, shardBytes } = layoutOf(bytes.length)
  const padded = new Uint8Array(blocks * shards * shardBytes)
  padded.set(bytes)
  const data = Array.from({ length: blocks }, (_, block) =>
    Array.from({ length: shards }, (_, index) => {
      const start = (block * shards + index) * shardBytes
      return padded.subarray(start, start + shardBytes)
    }),
  )
  const head = { source, destination, id, length: bytes.length, hopsLeft: hops - 1, hopsMade: 1 }
  const end = Math.min(256, endOfRound(shards, round))
  const frames: Frame[] = []
  // The blocks take turns, so that a burst of losses is spread over all of them.
  for (let index = round === 0 ? 0 : endOfRound(shards, round - 1); index < end; index += 1)
    for (const [block, ofBlock] of data.entries())
      frames.push({ ...head, block, index, shard: encodeShard(ofBlock, index) })
  return frames
}

/** The round in which a frame was sent. */
export function roundOf({ length, index }: Frame): number {
  const { shards } = layoutOf(length)
  let round = 0
  while (index >= endOfRound(shards, round)) round += 1
  return round
}

function endOfRound(shards: number, round: number): number {
  const first = shards + Math.max(2, Math.ceil(shards * parityShare))
  return first + round * Math.max(4, Math.ceil(shards / 2))
}

interface Assembly {
  readonly blocks: readonly Map<number, Uint8Array>[]
  hops: number
}

/** Incomplete messages. If there are too many, the one that has waited longest for a frame goes. */
export class Assemblies {
  readonly #open = new RecentMap<string, Assembly>(assembliesMax)

  /** Returns the message if this frame completes it, with the fewest hops that a frame took. */
  add(frame: Frame): { readonly bytes: Uint8Array; readonly hops: number } | undefined {
    const { source, destination, id, length, hopsMade } = frame
    const { blocks, shards } = layoutOf(length)
    const name = `${source} ${destination} ${id} ${length}`
    const assembly = this.#open.take(name, () => ({
      blocks: Array.from({ length: blocks }, () => new Map()),
      hops: hopsMade,
    }))
    assembly.hops = Math.min(assembly.hops, hopsMade)
    const block = assembly.blocks[frame.block]
    if (block !== undefined && block.size < shards) block.set(frame.index, frame.shard)
    if (assembly.blocks.some(({ size }) => size < shards)) return undefined
    this.#open.delete(name)
    const bytes = concatBytes(...assembly.blocks.flatMap(decodeShards)).subarray(0, length)
    return { bytes, hops: assembly.hops }
  }
}
