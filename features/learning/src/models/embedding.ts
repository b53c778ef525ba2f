// Layers for texts, whose inputs are the numbers of signs or words.

import { type ModelLayer, type Parameter, type Size, valuesOf } from './model-layer.ts'

/** Small first values keep the first outputs near each other. */
const deviation = 0.02

function tableParameter(name: string, shape: readonly number[]): Parameter {
  return { name, shape, first: (random) => deviation * random.normal() }
}

/** Turns each input, which is a number below `entries`, into a row of `width` learned values. */
export function embedding(size: Size, entries: number, width: number): ModelLayer {
  const places = valuesOf(size)
  return {
    size: [places, width],
    parameters: [tableParameter('weight', [entries, width])],
    work: places * width,
    open(rowsMax) {
      const output = new Float32Array(rowsMax * places * width)
      let seen: Float32Array = output
      // A sign that the table does not have counts as its last one.
      const rowOf = (at: number) => Math.min(seen[at]!, entries - 1) * width
      return {
        forward(weights, input, rows) {
          seen = input
          for (let at = 0; at < rows * places; at += 1)
            output.set(weights.subarray(rowOf(at), rowOf(at) + width), at * width)
          return output
        },
        backward(_weights, delta, rows, gradient) {
          for (let at = 0; at < rows * places; at += 1) {
            const to = rowOf(at)
            for (let of = 0; of < width; of += 1) gradient[to + of]! += delta[at * width + of]!
          }
          // Signs have no gradient.
          return delta
        },
      }
    },
  }
}

/** Adds learned values to each place, so that later layers can tell the places apart. */
export function positions(size: Size): ModelLayer {
  const values = valuesOf(size)
  return {
    size,
    parameters: [tableParameter('weight', size)],
    work: values,
    open(rowsMax) {
      const output = new Float32Array(rowsMax * values)
      return {
        forward(weights, input, rows) {
          for (let at = 0; at < rows * values; at += 1)
            output[at] = input[at]! + weights[at % values]!
          return output
        },
        backward(_weights, delta, rows, gradient) {
          for (let at = 0; at < rows * values; at += 1) gradient[at % values]! += delta[at]!
          return delta
        },
      }
    },
  }
}
