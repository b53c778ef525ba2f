// Layer normalisation (Ba et al. 2016): the values of each place get the mean 0 and the variance 1, and then a learned
// scale and shift.

import { constantParameter, type ModelLayer, type Size, valuesOf } from './model-layer.ts'

/** Keeps equal values from being divided by zero. It is that of PyTorch. */
const epsilon = 1e-5

export function norm(size: Size): ModelLayer {
  const width = size.at(-1) ?? 0
  const places = valuesOf(size) / width
  return {
    size,
    parameters: [constantParameter('weight', width, 1), constantParameter('bias', width, 0)],
    work: valuesOf(size),
    open(rowsMax) {
      const output = new Float32Array(rowsMax * places * width)
      const inputDelta = new Float32Array(output.length)
      const normal = new Float32Array(output.length)
      const scales = new Float32Array(rowsMax * places)
      return {
        forward(weights, input, rows) {
          for (let row = 0; row < rows * places; row += 1) {
            const from = row * width
            const values = input.subarray(from, from + width)
            const mean = values.reduce((sum, one) => sum + one, 0) / width
            const variance = values.reduce((sum, one) => sum + (one - mean) ** 2, 0) / width
            const scale = 1 / Math.sqrt(variance + epsilon)
            scales[row] = scale
            for (let at = 0; at < width; at += 1) {
              normal[from + at] = (values[at]! - mean) * scale
              output[from + at] = normal[from + at]! * weights[at]! + weights[width + at]!
            }
          }
          return output
        },
        backward(weights, delta, rows, gradient) {
          for (let row = 0; row < rows * places; row += 1) {
            const from = row * width
            // The mean and the scale depend on the inputs, too.
            let [sum, turned] = [0, 0]
            for (let at = 0; at < width; at += 1) {
              const own = delta[from + at]!
              gradient[at]! += own * normal[from + at]!
              gradient[width + at]! += own
              sum += own * weights[at]!
              turned += own * weights[at]! * normal[from + at]!
            }
            for (let at = 0; at < width; at += 1) {
              const own = delta[from + at]! * weights[at]!
              const common = (sum + normal[from + at]! * turned) / width
              inputDelta[from + at] = scales[row]! * (own - common)
            }
          }
          return inputDelta
        },
      }
    },
  }
}
