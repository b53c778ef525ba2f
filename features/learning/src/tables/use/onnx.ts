// A model for tables as an ONNX file. The graph has the preprocessing, so other programs pass plain values.

import { layersOf, type Network } from '../../network.ts'
import { GraphWriter, textDomain } from '../../tensors/onnx-graph.ts'
import { encodeModel, encodeValueInfo, type Fields, types } from '../../tensors/onnx-message.ts'
import { shiftsOf } from '../class-weights.ts'
import { inputNames, type TargetColumn } from '../schema.ts'
import { requireDenseForm, type TableModel } from '../table-model.ts'
import { writeInputs } from './onnx-inputs.ts'

const textDomainVersion = 3
const outputNames = ['prediction', 'probabilities']

/**
 * Returns the model with its preprocessing as an ONNX file. Each column is an input of its name with one value for each
 * row: a double, which is NaN for an empty cell, or a string for a category. The output `prediction` is a double or the
 * class as a string. Classes also have `probabilities`, in the order of the metadata `classes`. A date is a double:
 * its seconds since 1970.
 */
export function tableModelToOnnx({ schema, network, privacy }: TableModel): Uint8Array {
  const { target } = schema
  const inputs = schema.inputs.filter(({ kind }) => kind !== 'cycle')
  const columns = inputNames({ ...schema, inputs })
  const names = freeNames(columns)
  const graph = new GraphWriter(names)
  const coded = writeInputs(
    graph,
    schema,
    new Map(columns.map((column, at) => [column, names[at]!])),
  )
  const scores = writeLayers(graph, network, coded)
  const outputs = writeTarget(graph, target, scores)
  return encodeModel({
    nodes: graph.nodes,
    tensors: graph.tensors,
    outputs,
    inputs: inputs.map(({ kind }, at) =>
      encodeValueInfo(names[at]!, kind === 'number' ? 'double' : 'string'),
    ),
    domains: { [textDomain]: textDomainVersion },
    metadata: {
      target: target.name,
      schema: JSON.stringify(schema),
      ...(target.kind === 'classes' && { classes: JSON.stringify(target.classes) }),
      ...(privacy && { privacy: JSON.stringify(privacy) }),
    },
  })
}

/** A column that has no name, or that of an output, gets underscores at its end. */
function freeNames(columns: readonly string[]): readonly string[] {
  const taken = new Set(['', ...outputNames, ...columns])
  return columns.map((column) => {
    if (column !== '' && !outputNames.includes(column)) return column
    let name = column
    while (taken.has(name)) name += '_'
    return name
  })
}

function writeLayers(graph: GraphWriter, network: Network, input: string): string {
  const { weights } = network
  const { shape, activation } = requireDenseForm(network)
  const activate = (values: string) =>
    activation === 'relu' ? graph.apply('Relu', [values]) : graph.apply('Mul', [values, values])
  return layersOf(shape).reduce((last, { inputs, outputs, matrixAt, biasAt }, at) => {
    const matrix = graph.constant(weights.subarray(matrixAt, biasAt), [inputs, outputs])
    const biases = graph.constant(weights.subarray(biasAt, biasAt + outputs), [outputs])
    return graph.apply('Gemm', [at === 0 ? last : activate(last), matrix, biases])
  }, input)
}

function writeTarget(graph: GraphWriter, target: TargetColumn, scores: string): Fields[] {
  if (target.kind === 'number') {
    const values = graph.apply('Squeeze', [scores, graph.constant([1], [1])])
    const exact = graph.apply('Cast', [values], { to: types.double })
    const spread = graph.apply('Mul', [exact, graph.constant(target.scale)])
    graph.output('prediction', graph.apply('Add', [spread, graph.constant(target.mean)]))
    return [encodeValueInfo('prediction', 'double')]
  }
  const { classes } = target
  const best = graph.apply('ArgMax', [scores], { axis: 1, keepdims: 0 })
  const labels = { keys_int64s: classes.map((_, at) => at), values_strings: { texts: classes } }
  graph.output('prediction', graph.apply('LabelEncoder', [best], labels))
  const unweighted = graph.apply('Sub', [scores, graph.floats(shiftsOf(target))])
  graph.output('probabilities', graph.apply('Softmax', [unweighted]))
  return [
    encodeValueInfo('prediction', 'string'),
    encodeValueInfo('probabilities', 'float', classes.length),
  ]
}
