// Describes pictures by the directions of their edges instead of their pixels (Dalal and Triggs 2005,
// "Histograms of Oriented Gradients for Human Detection", without overlapping blocks). Nothing in it is
// learned from data, so it costs none of a privacy budget, and a network without hidden layers then
// learns from few noisy steps what it would otherwise need many exact ones for (Tramèr and Boneh 2021,
// "Differentially Private Learning Needs Better Features").

import { type Dataset, dataset, pixelsOf } from '../dataset.ts'
import { digitPixels, digitSide, edgeCellSide, edgeDirections, edgeInputs } from '../limits.ts'
import type { NetworkShape } from '../network.ts'

const cellsPerRow = digitSide / edgeCellSide
/** The Euclidean norm of a description, whose largest numbers then nearly fill a byte. */
const norm = 5 * 255

/** Returns the pictures as a network of this shape expects them: as they are, or as their edges. */
export function fitInputs(data: Dataset, shape: NetworkShape): Dataset {
  return shape[0] === edgeInputs && pixelsOf(data) === digitPixels ? describeEdges(data) : data
}

/** Returns `edgeInputs` numbers for each picture of 28 × 28 pixels: the edges of each direction in each cell. */
export function describeEdges(data: Dataset): Dataset {
  const described = new Uint8Array(data.count * edgeInputs)
  const sums = new Float64Array(edgeInputs)
  for (let at = 0; at < data.count; at += 1) {
    addEdges(data.images.subarray(at * digitPixels, (at + 1) * digitPixels), sums.fill(0))
    // The root keeps a few strong edges from hiding all others.
    const total = Math.sqrt(sums.reduce((sum, one) => sum + one, 0))
    const scale = total === 0 ? 0 : norm / total
    for (let i = 0; i < edgeInputs; i += 1)
      described[at * edgeInputs + i] = Math.min(255, Math.round(scale * Math.sqrt(sums[i]!)))
  }
  return dataset(described, data.labels)
}

function addEdges(picture: Uint8Array, sums: Float64Array): void {
  const last = digitSide - 1
  for (let y = 0; y < digitSide; y += 1) {
    for (let x = 0; x < digitSide; x += 1) {
      const at = y * digitSide + x
      const right = x === 0 || x === last ? 0 : picture[at + 1]! - picture[at - 1]!
      const down = y === 0 || y === last ? 0 : picture[at + digitSide]! - picture[at - digitSide]!
      if (right === 0 && down === 0) continue
      const cell = Math.floor(y / edgeCellSide) * cellsPerRow + Math.floor(x / edgeCellSide)
      // An edge between two directions counts for both, so that a small turn changes little.
      const turn = (Math.atan2(down, right) / (2 * Math.PI) + 1) * edgeDirections
      const [whole, share] = [Math.floor(turn), turn % 1]
      const strength = Math.hypot(right, down)
      sums[cell * edgeDirections + (whole % edgeDirections)]! += strength * (1 - share)
      sums[cell * edgeDirections + ((whole + 1) % edgeDirections)]! += strength * share
    }
  }
}
