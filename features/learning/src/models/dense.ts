// Layers that connect all inputs with all outputs (`Linear` in PyTorch). In a text, each place has the same weights.

import {
  constantParameter,
  type ModelLayer,
  matrixParameter,
  type Size,
  turn,
  valuesOf,
} from './model-layer.ts'

/** A dense layer for the last dimension of its inputs. */
export function dense(size: Size, outputs: number): ModelLayer {
  const inputs = size.at(-1) ?? 0
  const places = valuesOf(size) / inputs
  return {
    size: [...size.slice(0, -1), outputs],
    parameters: [
      matrixParameter('weight', [outputs, inputs]),
      constantParameter('bias', outputs, 0),
    ],
    work: places * inputs * outputs,
    open(rowsMax, backend) {
      const output = new Float32Array(rowsMax * places * outputs)
      const turnedDelta = new Float32Array(output.length)
      const inputDelta = new Float32Array(rowsMax * places * inputs)
      const turnedInputDelta = new Float32Array(inputDelta.length)
      const biasAt = inputs * outputs
      let seen: Float32Array = output
      return {
        forward(weights, input, examples) {
          seen = input
          const rows = examples * places
          const biases = weights.subarray(biasAt)
          for (let row = 0; row < rows; row += 1) output.set(biases, row * outputs)
          const sizes = { rows, inner: inputs, columns: outputs }
          backend.multiply({ ...sizes, a: input, b: weights, out: output, adds: true })
          return output
        },
        backward(weights, delta, examples, gradient, isFirst) {
          const rows = examples * places
          const ofMatrix = { rows: inputs, inner: rows, columns: outputs, isTurned: true }
          backend.multiply({ ...ofMatrix, a: seen, b: delta, out: gradient, adds: true })
          for (let row = 0; row < rows; row += 1)
            for (let to = 0; to < outputs; to += 1)
              gradient[biasAt + to]! += delta[row * outputs + to]!
          if (isFirst) return inputDelta
          // Turning the small matrices is faster than turning the weights.
          turn(delta, rows, outputs, turnedDelta)
          const sizes = { rows: inputs, inner: outputs, columns: rows }
          backend.multiply({ ...sizes, a: weights, b: turnedDelta, out: turnedInputDelta })
          return turn(turnedInputDelta, inputs, rows, inputDelta)
        },
      }
    },
  }
}
