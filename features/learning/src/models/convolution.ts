// Convolutions without padding, as products of matrices (Chellapilla et al. 2006, "High Performance Convolutional
// Neural Networks for Document Processing"). The patches of a picture are the columns of a matrix, one for each
// place of the kernel.
//
// A row of this matrix has the same value of each patch, so it is a part of the picture. It is copied as a whole, with
// the places at the right edge at which the kernel does not fit. Their results are dropped, which costs less than
// copying each line by itself.

import {
  constantParameter,
  type ModelLayer,
  matrixParameter,
  type Size,
  turn,
  valuesOf,
} from './model-layer.ts'

/** `channels` kernels of `side` × `side` numbers for each channel of the pictures. */
export function convolution(size: Size, channels: number, side: number): ModelLayer {
  const places = new Places(size, side)
  const { patch, span, count } = places
  const inputs = valuesOf(size)
  const outputs = channels * count
  return {
    size: [channels, places.rows, places.columns],
    parameters: [
      matrixParameter('weight', [channels, size[0] ?? 0, side, side]),
      constantParameter('bias', channels, 0),
    ],
    work: channels * patch * span,
    open(rowsMax, backend) {
      const output = new Float32Array(rowsMax * outputs)
      const inputDelta = new Float32Array(rowsMax * inputs)
      const matrix = new Float32Array(patch * span)
      // The outputs of one picture and their gradient, with what is between the places.
      const spread = new Float32Array(channels * span)
      const turned = new Float32Array(spread.length)
      const biasAt = patch * channels
      let seen: Float32Array = output
      return {
        forward(weights, input, rows) {
          seen = input
          const sizes = { rows: channels, inner: patch, columns: span, isTurned: true, adds: true }
          for (let row = 0; row < rows; row += 1) {
            places.read(input.subarray(row * inputs, (row + 1) * inputs), matrix)
            for (let channel = 0; channel < channels; channel += 1)
              spread.fill(weights[biasAt + channel]!, channel * span, (channel + 1) * span)
            backend.multiply({ ...sizes, a: weights, b: matrix, out: spread })
            places.gather(spread, output.subarray(row * outputs, (row + 1) * outputs))
          }
          return output
        },
        backward(weights, delta, rows, gradient, isFirst) {
          const ofMatrix = { rows: patch, inner: span, columns: channels, adds: true }
          const ofInputs = { rows: patch, inner: channels, columns: span }
          if (!isFirst) inputDelta.fill(0, 0, rows * inputs)
          // What is between the places stays zero.
          spread.fill(0)
          for (let row = 0; row < rows; row += 1) {
            const own = delta.subarray(row * outputs, (row + 1) * outputs)
            for (let channel = 0; channel < channels; channel += 1)
              gradient[biasAt + channel]! += sumOf(own, channel * count, (channel + 1) * count)
            places.scatter(own, spread)
            // Copying the patches again takes less time than keeping those of a whole batch takes memory.
            places.read(seen.subarray(row * inputs, (row + 1) * inputs), matrix)
            const b = turn(spread, channels, span, turned)
            backend.multiply({ ...ofMatrix, a: matrix, b, out: gradient })
            if (isFirst) continue
            backend.multiply({ ...ofInputs, a: weights, b: spread, out: matrix })
            places.add(matrix, inputDelta.subarray(row * inputs, (row + 1) * inputs))
          }
          return inputDelta
        },
      }
    },
  }
}

/** The places of a picture at which a kernel fits. */
class Places {
  readonly rows: number
  readonly columns: number
  readonly count: number
  /** The number of values of a patch. */
  readonly patch: number
  /**
   * The length of a row: from the first place to the last one, with what is between the rows. Backends copy rows of
   * full vectors as a whole.
   */
  readonly span: number
  readonly #width: number
  readonly #last: number
  /** Where each value of the first patch is in the picture. */
  readonly #starts: Uint32Array

  constructor([channels = 0, height = 0, width = 0]: Size, side: number) {
    this.rows = height - side + 1
    this.columns = width - side + 1
    this.count = this.rows * this.columns
    this.patch = channels * side * side
    this.#last = (this.rows - 1) * width + this.columns
    this.span = Math.ceil(this.#last / 8) * 8
    this.#width = width
    this.#starts = Uint32Array.from({ length: this.patch }, (_, at) => {
      const [channel, within] = [Math.floor(at / (side * side)), at % (side * side)]
      return (channel * height + Math.floor(within / side)) * width + (within % side)
    })
  }

  /** Writes the patches of a picture to the columns of a matrix. */
  read(picture: Float32Array, matrix: Float32Array): void {
    let to = 0
    for (const start of this.#starts) {
      matrix.set(picture.subarray(start, start + this.#last), to)
      to += this.span
    }
  }

  /** Adds the columns of a matrix to the places that they were read from. */
  add(matrix: Float32Array, picture: Float32Array): void {
    const last = this.#last
    let from = 0
    for (const start of this.#starts) {
      for (let at = 0; at < last; at += 1) picture[start + at]! += matrix[from + at]!
      from += this.span
    }
  }

  /** Drops what is between the places, in each channel. */
  gather(spread: Float32Array, values: Float32Array): void {
    for (let to = 0, channel = 0; to < values.length; channel += this.span)
      for (let row = 0; row < this.rows; row += 1) {
        const from = channel + row * this.#width
        for (let at = 0; at < this.columns; at += 1, to += 1) values[to] = spread[from + at]!
      }
  }

  /** Is the reverse of `gather`, and leaves what is between the places. */
  scatter(values: Float32Array, spread: Float32Array): void {
    for (let from = 0, channel = 0; from < values.length; channel += this.span)
      for (let row = 0; row < this.rows; row += 1) {
        const to = channel + row * this.#width
        for (let at = 0; at < this.columns; at += 1, from += 1) spread[to + at] = values[from]!
      }
  }
}

function sumOf(values: Float32Array, start: number, end: number): number {
  let sum = 0
  for (let at = start; at < end; at += 1) sum += values[at]!
  return sum
}
