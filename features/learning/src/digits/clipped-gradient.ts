// The gradient of a whole data set, in which no example counts for more than a limit. Sums are 64-bit, so that
// an example does not change them by more than that through rounding.

import type { Dataset } from '../dataset.ts'
import { deltasOf } from '../dense-trainer.ts'
import { demand } from '../errors.ts'
import type { Layer } from '../layer.ts'
import type { SparseRows } from '../layer-kernels.ts'
import { createActivations, layersOf, type Network, requireFit } from '../network.ts'
import { clipRows } from '../privacy/example-privacy.ts'
import type { ClippedGradient } from '../privacy/summed-gradients.ts'

const rowsAtOnce = 64

/** Adds up the gradients of the examples from `start` to `end`, each cut off at the norm `clip`. */
export function clippedGradient(
  network: Network,
  data: Dataset,
  { clip, start = 0, end = data.count }: { clip: number; start?: number; end?: number },
): ClippedGradient {
  requireFit(network, data)
  const mend = 'gradients are summed for multilayer perceptrons only; leave out the model'
  demand(network.model === undefined, 'LEARNING_OPTION_INVALID', mend)
  const { shape, weights } = network
  const layers = layersOf(shape)
  const activations = createActivations(shape, rowsAtOnce)
  const order = Uint32Array.from({ length: data.count }, (_, index) => index)
  const deltas = layers.map(({ inputs }, at) => new Float64Array(at && rowsAtOnce * inputs))
  const bench = { weights, layers, data, order, activations, deltas }
  const sum = new Float64Array(weights.length)
  let short = 0
  for (let first = start; first < end; first += rowsAtOnce) {
    const rows = Math.min(rowsAtOnce, end - first)
    const { parts } = deltasOf(bench, { start: first, rows, divisor: 1 })
    short += clipRows(parts, rows, clip)
    for (const { layer, input, delta } of parts) addProducts(sum, layer, { input, rows, delta })
  }
  return { sum, short }
}

/** Adds the gradient of one layer, which is the product of its inputs and its deltas. */
function addProducts(
  sum: Float64Array,
  { outputs, matrixAt, biasAt }: Layer,
  batch: { readonly input: SparseRows; readonly rows: number; readonly delta: Float64Array },
): void {
  const { input, rows, delta } = batch
  const { starts, columns, values } = input
  for (let row = 0; row < rows; row += 1) {
    const base = row * outputs
    for (let o = 0; o < outputs; o += 1) sum[biasAt + o]! += delta[base + o]!
    for (let entry = starts[row]!; entry < starts[row + 1]!; entry += 1) {
      const value = values[entry]!
      const at = matrixAt + columns[entry]! * outputs
      for (let o = 0; o < outputs; o += 1) sum[at + o]! += value * delta[base + o]!
    }
  }
}
