// Functions that a layer applies to each value.

import { type ModelLayer, type Size, valuesOf } from './model-layer.ts'

export const relu = activation({
  value: (input) => (input > 0 ? input : 0),
  slope: (input) => (input > 0 ? 1 : 0),
})

/** A polynomial, so that it can be computed on encrypted values (Gilad-Bachrach et al. 2016, "CryptoNets"). */
export const square = activation({ value: (input) => input * input, slope: (input) => 2 * input })

/** Hendrycks and Gimpel 2016, in the form with tanh: `GELU(approximate='tanh')` in PyTorch. */
export const gelu = activation({
  value: (input) => 0.5 * input * (1 + Math.tanh(bent(input))),
  slope: (input) => {
    const curve = Math.tanh(bent(input))
    const bending = geluScale * (1 + 3 * geluCube * input * input)
    return 0.5 * (1 + curve) + 0.5 * input * (1 - curve * curve) * bending
  },
})

const geluScale = Math.sqrt(2 / Math.PI)
const geluCube = 0.044715

function bent(input: number): number {
  return geluScale * (input + geluCube * input ** 3)
}

interface Curve {
  value(input: number): number
  slope(input: number): number
}

function activation({ value, slope }: Curve): (size: Size) => ModelLayer {
  return (size) => {
    const values = valuesOf(size)
    return {
      size,
      parameters: [],
      work: values,
      open(rowsMax) {
        const output = new Float32Array(rowsMax * values)
        const inputDelta = new Float32Array(rowsMax * values)
        let seen: Float32Array = output
        return {
          forward(_weights, input, rows) {
            seen = input
            for (let at = 0; at < rows * values; at += 1) output[at] = value(input[at]!)
            return output
          },
          backward(_weights, delta, rows) {
            for (let at = 0; at < rows * values; at += 1)
              inputDelta[at] = delta[at]! * slope(seen[at]!)
            return inputDelta
          },
        }
      },
    }
  }
}
