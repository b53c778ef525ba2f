// Measures how well a network does on examples.

import type { Dataset } from './dataset.ts'
import { type BatchLoss, loadPixels, softmaxLoss } from './layer-kernels.ts'
import { ModelGauge } from './model-trainer.ts'
import type { Backend } from './models/backend.ts'
import { vectorBackend } from './models/vector-backend.ts'
import {
  createActivations,
  forward,
  layersOf,
  modelOf,
  type Network,
  requireFit,
} from './network.ts'
import { lendVectors } from './vectors/vector-network.ts'

/** How well a network does on a data set. */
export interface Evaluation {
  /** The share of the examples whose largest output is their label, from 0 to 1. */
  readonly accuracy: number
  /** The mean cross-entropy, in nats. */
  readonly loss: number
}

const rowsAtOnce = 64

/** Measures the accuracy and the loss of the network on all examples. */
export function evaluate(network: Network, data: Dataset, backend?: Backend): Evaluation {
  requireFit(network, data)
  if (network.model !== undefined || backend !== undefined) {
    const gauge = new ModelGauge(modelOf(network), rowsAtOnce, backend ?? vectorBackend)
    return measureAll(data, (order, start, rows) =>
      gauge.measure(network.weights, data, order, start, rows),
    )
  }
  const { shape, weights } = network
  using lease = lendVectors(weights, { shape, rows: rowsAtOnce, hasMomentum: false })
  const measure =
    lease === undefined
      ? measureWith(network, data)
      : lease.network.measure.bind(lease.network, data)
  return measureAll(data, measure)
}

type Measure = (order: Uint32Array, start: number, rows: number) => BatchLoss

function measureAll(data: Dataset, measure: Measure): Evaluation {
  const order = Uint32Array.from({ length: data.count }, (_, index) => index)
  let correct = 0
  let loss = 0
  for (let start = 0; start < data.count; start += rowsAtOnce) {
    const batch = measure(order, start, Math.min(rowsAtOnce, data.count - start))
    correct += batch.correct
    loss += batch.loss
  }
  return { accuracy: correct / data.count, loss: loss / data.count }
}

function measureWith({ shape, weights }: Network, data: Dataset): Measure {
  const layers = layersOf(shape)
  const activations = createActivations(shape, rowsAtOnce)
  const classes = shape.at(-1) ?? 0
  return (order, start, rows) => {
    loadPixels(data, order, start, rows, activations.inputs[0]!)
    const output = forward(weights, layers, activations, rows)
    return softmaxLoss(output, rows, classes, data.labels, order, start)
  }
}
