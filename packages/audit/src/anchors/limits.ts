// The limits of anchors.

import { kib, mib } from '@myelin/base'

/** How long one request may take, in ms. Rekor answers only after its next checkpoint. */
export const requestMsMax = 30_000
/** Size of a checkpoint, a tile of hashes, or Rekor's answer to a new entry. */
export const answerBytesMax = 256 * kib
/** Size of a time stamp with its certificates. It has to fit an entry of Rekor. */
export const stampBytesMax = 16 * kib
/** 256 entries of the largest size, each after its length. */
export const bundleBytesMax = 17 * mib
/** Entries of Rekor that a search reads, unless it is told where to begin. */
export const searchedEntriesDefault = 100_000
/** Different checkpoints of one key that a search collects. */
export const anchorsMax = 100_000
