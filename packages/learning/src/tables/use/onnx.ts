// A model for tables as an ONNX file. The graph does what `coderOf` and `expand` of schema.ts do, in the same
// precision, so other programs pass the cells as they are.

import { layersOf, type Network } from '../../network.ts'
import {
  encodeModel,
  encodeTensor,
  encodeValueInfo,
  type Fields,
  type OnnxNode,
  type TensorValues,
  types,
} from '../../tensors/onnx-message.ts'
import {
  type CategoryColumn,
  keyOf,
  type NumberColumn,
  scaledMax,
  type TargetColumn,
} from '../schema.ts'
import { requireDenseForm, type TableModel } from '../table-model.ts'

/** The operators for classical machine learning, which look up texts. */
const textDomain = 'ai.onnx.ml'
const textDomainVersion = 3
const outputNames = ['prediction', 'probabilities']

/**
 * Returns the model with its preprocessing as an ONNX file. Each column is an input of its name with one value for each
 * row: a double, which is NaN for an empty cell, or a string for a category. The output `prediction` is a double or the
 * class as a string. Classes also have `probabilities`, in the order of the metadata `classes`.
 */
export function tableModelToOnnx({ schema, network, privacy }: TableModel): Uint8Array {
  const { inputs, target } = schema
  const names = inputNames(inputs.map(({ name }) => name))
  const graph = new GraphWriter(names)
  const parts = inputs.flatMap((column, at) =>
    column.kind === 'number'
      ? writeNumber(graph, column, names[at]!)
      : writeCategory(graph, column, names[at]!),
  )
  const scores = writeLayers(graph, network, graph.apply('Concat', parts, { axis: 1 }))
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
      ...(target.kind === 'classes' && { classes: JSON.stringify(target.classes) }),
      ...(privacy && { privacy: JSON.stringify(privacy) }),
    },
  })
}

/** A column that has no name, or that of an output, gets underscores at its end. */
function inputNames(columns: readonly string[]): readonly string[] {
  const taken = new Set(['', ...outputNames, ...columns])
  return columns.map((column) => {
    if (column !== '' && !outputNames.includes(column)) return column
    let name = column
    while (taken.has(name)) name += '_'
    return name
  })
}

/** Collects operators and constants under names that no input has. */
class GraphWriter {
  readonly nodes: OnnxNode[] = []
  readonly tensors: Fields[] = []
  readonly #inputs: ReadonlySet<string>
  #count = 0

  constructor(inputs: readonly string[]) {
    this.#inputs = new Set(inputs)
  }

  apply(type: string, inputs: readonly string[], attributes: OnnxNode['attributes'] = {}): string {
    const output = this.#name()
    const domain = type === 'LabelEncoder' && { domain: textDomain }
    this.nodes.push({ type, inputs, output, attributes, ...domain })
    return output
  }

  constant(values: TensorValues, shape: readonly number[] = []): string {
    const name = this.#name()
    this.tensors.push(encodeTensor(name, shape, values))
    return name
  }

  /** Turns a value for each row into a matrix with one column. */
  column(values: string): string {
    return this.apply('Unsqueeze', [values, this.constant([1], [1])])
  }

  output(name: string, values: string): void {
    this.nodes.push({ type: 'Identity', inputs: [values], output: name })
  }

  #name(): string {
    do this.#count += 1
    while (this.#inputs.has(`step.${this.#count}`))
    return `step.${this.#count}`
  }
}

function writeNumber(graph: GraphWriter, column: NumberColumn, input: string): string[] {
  const float = (value: number) => graph.constant(Float32Array.of(value))
  const centred = graph.apply('Sub', [graph.column(input), graph.constant(column.mean)])
  const exact = graph.apply('Div', [centred, graph.constant(column.scale)])
  const scaled = graph.apply('Cast', [exact], { to: types.float })
  const isEmpty = graph.apply('IsNaN', [scaled])
  const cut = graph.apply('Clip', [scaled, float(-scaledMax), float(scaledMax)])
  const value = graph.apply('Where', [isEmpty, float(0), cut])
  return column.hasGaps ? [value, graph.apply('Cast', [isEmpty], { to: types.float })] : [value]
}

function writeCategory(
  graph: GraphWriter,
  { categories }: CategoryColumn,
  input: string,
): string[] {
  if (categories.length === 0) return []
  // Places count from 1, and 0 is any other value. A category wins over another one's spelling.
  const places = new Map([
    ...categories.flatMap((label, at) => spellingsOf(label).map((one) => [one, at + 1] as const)),
    ...categories.map((label, at) => [label, at + 1] as const),
  ])
  const place = graph.apply('LabelEncoder', [input], {
    keys_strings: { texts: [...places.keys()] },
    values_int64s: [...places.values()],
    default_int64: 0,
  })
  const all = graph.constant(
    categories.map((_, at) => at + 1),
    [categories.length],
  )
  const isThis = graph.apply('Equal', [graph.column(place), all])
  return [graph.apply('Cast', [isThis], { to: types.float })]
}

/** Truth values in any case, and whole numbers as pandas writes them in a column with empty cells. */
function spellingsOf(label: string): readonly string[] {
  const key = keyOf(label)
  if (key !== 'true' && key !== 'false') return /^-?\d+$/.test(label) ? [`${label}.0`] : []
  return [...key].reduce(
    (heads, letter) => heads.flatMap((head) => [head + letter, head + letter.toUpperCase()]),
    [''],
  )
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
  graph.output('probabilities', graph.apply('Softmax', [scores]))
  return [
    encodeValueInfo('prediction', 'string'),
    encodeValueInfo('probabilities', 'float', classes.length),
  ]
}
