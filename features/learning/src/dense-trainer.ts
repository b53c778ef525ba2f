// Steps of SGD on a multilayer perceptron, without WebAssembly.

import type { Dataset } from './dataset.ts'
import type { Layer } from './layer.ts'
import {
  type BatchLoss,
  backwardLayer,
  createSparseColumns,
  loadPixels,
  type SparseColumns,
  type StepRates,
  softmaxLoss,
  transpose,
  updateLayer,
} from './layer-kernels.ts'
import { openOptimiser } from './models/optimiser.ts'
import { type Activations, createActivations, forward, layersOf, type Network } from './network.ts'
import {
  clipRows,
  type ExamplePrivacy,
  hideSum,
  type StepPrivacy,
  sampleMax,
} from './privacy/example-privacy.ts'

/** What batches have measured, each before its step. */
export interface Totals extends BatchLoss {
  readonly rows: number
}

/** The options of a training that matter here. */
interface BenchOptions extends StepRates {
  readonly batchSize: number
  readonly proximal?: number | undefined
  readonly privacy?: ExamplePrivacy | undefined
}

/** A network with all the memory that its training writes to. */
interface Bench {
  readonly weights: Float32Array
  readonly velocity: Float32Array
  readonly layers: readonly Layer[]
  readonly data: Dataset
  readonly order: Uint32Array
  readonly batchSize: number
  readonly rates: StepRates
  readonly activations: Activations
  readonly columns: readonly SparseColumns[]
  /** The gradients for the input of each layer except the first. */
  readonly deltas: readonly Float64Array[]
  readonly gradient: Float64Array
  /** The weights to which `force` pulls back. */
  readonly origin: Float32Array | undefined
  readonly force: number
}

export function createBench(
  network: Network,
  data: Dataset,
  options: BenchOptions,
  order: Uint32Array,
): Bench {
  const layers = layersOf(network.shape)
  const batchSize = Math.min(options.batchSize, order.length)
  const { privacy } = options
  const rowsMax = privacy === undefined ? batchSize : sampleMax(batchSize, order.length)
  return {
    weights: network.weights,
    velocity: new Float32Array(network.weights.length),
    layers,
    data,
    order,
    batchSize,
    rates: { learningRate: options.learningRate, momentum: options.momentum },
    activations: createActivations(network.shape, rowsMax),
    columns: layers.map((layer) => createSparseColumns(rowsMax, layer.inputs)),
    deltas: layers.map((layer, index) =>
      index === 0 ? new Float64Array(0) : new Float64Array(rowsMax * layer.inputs),
    ),
    gradient: new Float64Array(Math.max(...network.shape)),
    origin: options.proximal === undefined ? undefined : network.weights.slice(),
    force: options.proximal ?? 0,
  }
}

/** Makes one step on the batch at `start`. */
export function trainBatch(bench: Bench, start: number): Totals {
  const rows = Math.min(bench.batchSize, bench.order.length - start)
  const { batch, deltas } = deltasOf(bench, { start, rows, divisor: rows })
  descend(bench, bench.weights, { rows, deltas, rates: bench.rates })
  pullBack(bench)
  return { ...batch, rows }
}

/** Returns a function that makes a step on a random sample, by the rules of example-privacy.ts. */
export function hiddenSteps(bench: Bench, hiding: StepPrivacy & { draw(): number }): () => Totals {
  const { weights, rates } = bench
  const sum = new Float32Array(weights.length)
  const optimise = openOptimiser('sgd', rates, weights.length)
  return () => {
    const rows = hiding.draw()
    const { batch, deltas, parts } = deltasOf(bench, { start: 0, rows, divisor: 1 })
    clipRows(parts, rows, hiding.clip)
    // A step from zero with a rate of -1 leaves the sum of the gradients.
    descend(bench, sum.fill(0), { rows, deltas, rates: { learningRate: -1, momentum: 0 } })
    hideSum(sum, hiding)
    optimise(weights, sum)
    pullBack(bench)
    return { ...batch, rows }
  }
}

/** The delta of a layer is the gradient for its outputs, which are the inputs of the next one. */
export function deltasOf(
  bench: Pick<Bench, 'activations' | 'data' | 'deltas' | 'layers' | 'order' | 'weights'>,
  { start, rows, divisor }: Readonly<Record<'start' | 'rows' | 'divisor', number>>,
) {
  const { weights, layers, data, order, activations } = bench
  loadPixels(data, order, start, rows, activations.inputs[0]!)
  const output = forward(weights, layers, activations, rows)
  const classes = layers.at(-1)!.outputs
  const batch = softmaxLoss(output, rows, classes, data.labels, order, start)
  const deltas = layers.map((_, index) => bench.deltas[index + 1] ?? output)
  for (let at = 0; at < rows * classes; at += 1) output[at]! /= divisor
  for (let index = layers.length - 1; index > 0; index -= 1) {
    const input = activations.inputs[index]!
    backwardLayer(weights, layers[index]!, input, rows, deltas[index]!, deltas[index - 1]!)
  }
  const { inputs } = activations
  const parts = layers.map((layer, at) => ({ layer, input: inputs[at]!, delta: deltas[at]! }))
  return { batch, deltas, parts }
}

/** Moves `target` against the gradients. */
function descend(
  { layers, activations, columns, velocity, gradient }: Bench,
  target: Float32Array,
  {
    rows,
    deltas,
    rates,
  }: { readonly rows: number; readonly deltas: readonly Float64Array[]; readonly rates: StepRates },
): void {
  for (const [index, layer] of layers.entries()) {
    transpose(activations.inputs[index]!, rows, layer.inputs, layer.outputs, columns[index]!)
    updateLayer(target, velocity, layer, columns[index]!, rows, deltas[index]!, rates, gradient)
  }
}

function pullBack({ weights, origin, force, rates }: Bench): void {
  if (origin === undefined) return
  const share = rates.learningRate * force
  for (let at = 0; at < weights.length; at += 1)
    weights[at]! -= share * (weights[at]! - origin[at]!)
}
