// Self-attention as ONNX operators. The format has one operator for it since 2025 only.

import { type Size, valuesOf } from '../models/model-layer.ts'
import type { GraphWriter } from './onnx-graph.ts'

/** What is added to the scores of later places. A smaller number would not be finite in all programs. */
const masked = -1e9

interface AttentionLayer {
  readonly size: Size
  readonly heads: number
  /** Its inputs and its output, by their names. */
  readonly input: string
  readonly output: string
  /** The tensors of the layer: matrices for queries, keys and values, and for the result, with their biases. */
  readonly names: readonly string[]
}

export function writeAttention(graph: GraphWriter, layer: AttentionLayer): void {
  const { size, heads, input, output, names } = layer
  const [places = 0, width = 0] = size
  const [matrix = '', bias = '', exitMatrix = '', exitBias = ''] = names
  const apply = graph.apply.bind(graph)
  const asked = apply('Add', [apply('MatMul', [input, matrix]), bias])
  const parts = graph.constant([0, places, 3, heads, width / heads], [5])
  // One after the other: all queries, keys and values.
  const split = apply('Transpose', [apply('Reshape', [asked, parts])], { perm: [2, 0, 3, 1, 4] })
  const [queries = '', keys = '', values = ''] = [0, 1, 2].map((part) =>
    apply('Gather', [split, graph.constant([part])]),
  )
  const scores = apply('MatMul', [queries, apply('Transpose', [keys], { perm: [0, 1, 3, 2] })])
  const scale = graph.floats([1 / Math.sqrt(width / heads)])
  const isLater = (at: number) => at % places > Math.floor(at / places)
  const mask = Float32Array.from({ length: places ** 2 }, (_, at) => (isLater(at) ? masked : 0))
  const open = apply('Add', [apply('Mul', [scores, scale]), graph.constant(mask, [places, places])])
  const mixed = apply('MatMul', [apply('Softmax', [open]), values])
  const whole = graph.constant([0, places, valuesOf(size) / places], [3])
  const joined = apply('Reshape', [apply('Transpose', [mixed], { perm: [0, 2, 1, 3] }), whole])
  const change = apply('Add', [apply('MatMul', [joined, exitMatrix]), exitBias])
  graph.nodes.push({ type: 'Add', inputs: [input, change], output })
}
