// Goes through the batches that a copy still has. That takes no time for those that were removed.

import { type BatchHead, decodeHead } from '../batches/batch.ts'
import type { LogNumber, StoredBatch, VaultStore } from '../ports.ts'

/** Other work can go on after the batches of one tile of the tree, which has so many. */
const stepBatches = 256

export function storedPositions(store: VaultStore): readonly number[] {
  const positions = store.logs().flatMap(({ number }) => store.placesAfter(number, 0, store.size))
  return positions.sort((a, b) => a - b)
}

/** Leaves out those whose head is damaged. */
export function* storedBatches(
  store: VaultStore,
  positions = storedPositions(store),
): Generator<readonly [StoredBatch, BatchHead]> {
  for (const position of positions) {
    const batch = store.batch(position)
    const head = batch && decodeHead(batch.head)
    if (batch !== undefined && head?.ok) yield [batch, head.value]
  }
}

/** Zero if the head is damaged. */
export function stampOf({ head }: StoredBatch): number {
  const decoded = decodeHead(head)
  return decoded.ok ? decoded.value.stamp : 0
}

/** Calls `each` within changes of the store, one for each tile, and `endStep` at the end of them. */
export async function forEachBatch(
  store: VaultStore,
  positions: readonly number[],
  each: (batch: StoredBatch, head: BatchHead) => void,
  endStep?: () => void,
): Promise<void> {
  for (const step of Map.groupBy(positions, (position) =>
    Math.ceil(position / stepBatches),
  ).values()) {
    store.write(() => {
      for (const [batch, head] of storedBatches(store, step)) each(batch, head)
      endStep?.()
    })
    await store.settled()
  }
}

/** The batches of a log behind a number. A caller that stops early has not paid for the rest. */
export function* batchesAfter(
  store: VaultStore,
  log: LogNumber,
  seq: number,
): Generator<readonly [StoredBatch, BatchHead]> {
  for (let [read, limit] = [0, 4]; ; limit *= 16) {
    const positions = store.placesAfter(log, seq, limit)
    yield* storedBatches(store, positions.slice(read))
    if (positions.length < limit) return
    read = limit
  }
}
