// A trained network as an ONNX file, which ONNX Runtime and most other programs for neural networks run. The input
// `inputs` and the output `outputs` have a row for each example.

import type { LayerKind, PlacedLayer } from '../models/model.ts'
import { valuesOf } from '../models/model-layer.ts'
import { modelOf, type Network } from '../network.ts'
import { toRows } from './network-file.ts'
import { writeAttention } from './onnx-attention.ts'
import { GraphWriter } from './onnx-graph.ts'
import { encodeModel, encodeTensor, encodeValueInfo, type OnnxNode } from './onnx-message.ts'

type NodeOf = Pick<OnnxNode, 'type' | 'attributes'>

const window = ({ numbers: [side = 0] }: PlacedLayer) => ({
  kernel_shape: [side, side],
  strides: [side, side],
})

/** The operator for each layer but `attention`. Its inputs are those of the layer and then the parameters. */
const operators: Readonly<
  Record<Exclude<LayerKind, 'attention'>, (placed: PlacedLayer) => NodeOf>
> = {
  picture: () => ({ type: 'Reshape' }),
  convolution: () => ({ type: 'Conv' }),
  'max-pooling': (placed) => ({ type: 'MaxPool', attributes: window(placed) }),
  'average-pooling': (placed) => ({ type: 'AveragePool', attributes: window(placed) }),
  embedding: () => ({ type: 'Gather' }),
  positions: () => ({ type: 'Add' }),
  norm: () => ({ type: 'LayerNormalization' }),
  relu: () => ({ type: 'Relu' }),
  gelu: () => ({ type: 'Gelu', attributes: { approximate: 'tanh' } }),
  square: () => ({ type: 'Mul' }),
  flatten: () => ({ type: 'Flatten' }),
  dense: () => ({ type: 'MatMul' }),
}

/** Returns the network as an ONNX file. */
export function networkToOnnx(network: Network): Uint8Array {
  const model = modelOf(network)
  const graph = new GraphWriter(['inputs'])
  const { nodes, tensors } = graph
  let last = 'inputs'
  for (const [index, placed] of model.layers.entries()) {
    const { kind, layer } = placed
    let at = placed.weightsAt
    const names = layer.parameters.map((parameter) => {
      const { shape } = parameter
      const values = network.weights.subarray(at, at + valuesOf(shape))
      at += values.length
      const name = `${index}.${parameter.name}`
      // A product of matrices takes the rows as they are here.
      if (kind === 'dense' || kind === 'attention')
        tensors.push(encodeTensor(name, shape.toReversed(), values))
      else tensors.push(encodeTensor(name, shape, toRows(values, parameter)))
      return name
    })
    if (kind === 'picture') {
      names.push(`${index}.shape`)
      // A length of 0 stays as it is.
      tensors.push(encodeTensor(`${index}.shape`, [4], [0, ...layer.size]))
    }
    if (kind === 'square') names.push(last)
    const output = index === model.layers.length - 1 ? 'outputs' : `${index}.output`
    if (kind === 'attention') {
      const [heads = 1] = placed.numbers
      writeAttention(graph, { size: layer.size, heads, input: last, output, names })
      last = output
      continue
    }
    const biases = kind === 'dense' ? names.splice(1) : []
    const inputs = kind === 'embedding' ? [...names, last] : [last, ...names]
    const product = biases.length === 0 ? output : `${index}.product`
    nodes.push({ ...operators[kind](placed), inputs, output: product })
    if (product !== output) nodes.push({ type: 'Add', inputs: [product, ...biases], output })
    last = output
  }
  return encodeModel({
    nodes,
    tensors,
    inputs: [encodeValueInfo('inputs', model.readsSigns ? 'int64' : 'float', model.inputs)],
    outputs: [encodeValueInfo('outputs', 'float', model.outputs)],
  })
}
