// Makes pictures smaller: each square of `side` × `side` values becomes its largest one, or their mean. Rows and
// columns that are left over at the end are dropped, as in PyTorch.

import { type LayerPass, type ModelLayer, type Size, valuesOf } from './model-layer.ts'

export function maxPooling(size: Size, side: number): ModelLayer {
  const squares = squaresOf(size, side)
  return layerOf(squares, (rowsMax) => {
    const places = new Uint32Array(rowsMax * squares.outputs)
    return {
      reduce(input, base, to) {
        let best = base
        for (const offset of squares.offsets)
          if (input[base + offset]! > input[best]!) best = base + offset
        places[to] = best
        return input[best]!
      },
      spread(delta, _base, from, inputDelta) {
        inputDelta[places[from]!]! += delta
      },
    }
  })
}

export function averagePooling(size: Size, side: number): ModelLayer {
  const squares = squaresOf(size, side)
  const { offsets } = squares
  return layerOf(squares, () => ({
    reduce(input, base) {
      let sum = 0
      for (const offset of offsets) sum += input[base + offset]!
      return sum / offsets.length
    },
    spread(delta, base, _from, inputDelta) {
      for (const offset of offsets) inputDelta[base + offset]! += delta / offsets.length
    },
  }))
}

interface Squares {
  readonly size: Size
  readonly inputs: number
  readonly outputs: number
  /** Where each square begins in an example. */
  readonly starts: Uint32Array
  /** Where its values are, from there. */
  readonly offsets: readonly number[]
}

function squaresOf([channels = 0, height = 0, width = 0]: Size, side: number): Squares {
  const size = [channels, Math.floor(height / side), Math.floor(width / side)]
  const [, rows = 0, columns = 0] = size
  const starts = Uint32Array.from({ length: valuesOf(size) }, (_, at) => {
    const [channel, row] = [Math.floor(at / (rows * columns)), Math.floor(at / columns) % rows]
    return (channel * height + row * side) * width + (at % columns) * side
  })
  const offsets = Array.from(
    { length: side * side },
    (_, at) => Math.floor(at / side) * width + (at % side),
  )
  return { size, inputs: channels * height * width, outputs: starts.length, starts, offsets }
}

interface Rule {
  /** Returns the value of the square that begins at `base`, for the output at `to`. */
  reduce(input: Float32Array, base: number, to: number): number
  spread(delta: number, base: number, from: number, inputDelta: Float32Array): void
}

function layerOf(squares: Squares, ruleFor: (rowsMax: number) => Rule): ModelLayer {
  const { size, inputs, outputs, starts } = squares
  return {
    size,
    parameters: [],
    work: inputs,
    open(rowsMax): LayerPass {
      const rule = ruleFor(rowsMax)
      const output = new Float32Array(rowsMax * outputs)
      const inputDelta = new Float32Array(rowsMax * inputs)
      return {
        forward(_weights, input, rows) {
          for (let row = 0, to = 0; row < rows; row += 1)
            for (let at = 0; at < outputs; at += 1, to += 1)
              output[to] = rule.reduce(input, row * inputs + starts[at]!, to)
          return output
        },
        backward(_weights, delta, rows) {
          inputDelta.fill(0, 0, rows * inputs)
          for (let row = 0, from = 0; row < rows; row += 1)
            for (let at = 0; at < outputs; at += 1, from += 1)
              rule.spread(delta[from]!, row * inputs + starts[at]!, from, inputDelta)
          return inputDelta
        },
      }
    },
  }
}
