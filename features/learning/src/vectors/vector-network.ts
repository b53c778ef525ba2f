// Trains and evaluates a network with the module of vector-module.ts. All numbers lie in the memory of the
// module, from `load` to `save`. In place of a row for the biases, each matrix has one row more, whose input
// is always 1.

import { startModule } from '@myelin/crypto/wasm'
import type { Dataset } from '../dataset.ts'
import type { Layer } from '../layer.ts'
import { type BatchLoss, type StepRates, softmaxLoss } from '../layer-kernels.ts'
import { layersOf, type NetworkShape } from '../network.ts'
import { clipScale, hideSum, layerSquares, type StepPrivacy } from '../privacy/example-privacy.ts'
import { blockBytes, encodeVectorModule, entryBytes, type VectorModule } from './vector-module.ts'

const pageBytes = 65_536

/** Where the parts of a layer are, in bytes. */
interface Places {
  readonly layer: Layer
  /** The length of a row of the matrix, and of the outputs. */
  readonly width: number
  readonly matrix: number
  readonly velocity: number
  readonly hasVelocity: boolean
  /** The sum of the gradients of a private step, in the form of the matrix. */
  readonly sum: number
  /** The inputs that are not zero, row by row, and the same column by column. */
  readonly rowStarts: number
  readonly rowEntries: number
  readonly columnStarts: number
  readonly columnEntries: number
  readonly outputs: number
}

/** What of `WebAssembly` is used here. Web pages may forbid it, and old machines may lack vectors. */
/** Modules that nobody uses, since making one takes longer than a few steps. */
const idle: { readonly key: string; readonly network: VectorNetwork }[] = []
const idleMax = 2

/** What has to be known to make a module. */
export interface VectorNetworkOptions {
  readonly shape: NetworkShape
  /** The most examples of a batch. */
  readonly rows: number
  readonly hasMomentum: boolean
  /** Whether there is room for `hiddenStep`. */
  readonly isPrivate?: boolean
}

/** A network that can be used until it is disposed. */
export interface VectorLease extends Disposable {
  readonly network: VectorNetwork
}

/** Lends a network with these weights. Returns undefined where the module cannot run. */
export function lendVectors(
  weights: Float32Array,
  options: VectorNetworkOptions,
): VectorLease | undefined {
  const key = `${options.shape.join('-')} ${options.rows} ${options.hasMomentum} ${options.isPrivate}`
  const at = idle.findIndex((one) => one.key === key)
  const network = at < 0 ? vectorNetwork(options) : idle.splice(at, 1)[0]!.network
  if (network === undefined) return undefined
  network.load(weights)
  const giveBack = () => {
    idle.unshift({ key, network })
    idle.splice(idleMax)
  }
  return { network, [Symbol.dispose]: giveBack }
}

function vectorNetwork(options: VectorNetworkOptions): VectorNetwork | undefined {
  const { places, rates, end } = plan(options)
  const module = startModule<VectorModule>(() => encodeVectorModule(Math.ceil(end / pageBytes)))
  return module && new VectorNetwork(module, places, rates)
}

function plan({ shape, rows, hasMomentum, isPrivate = false }: VectorNetworkOptions) {
  let end = blockBytes
  const reserve = (bytes: number) => {
    const at = end
    end += Math.ceil(bytes / blockBytes) * blockBytes
    return at
  }
  const rates = reserve(8)
  const places = layersOf(shape).map((layer): Places => {
    const { inputs, outputs } = layer
    const width = Math.ceil((4 * outputs) / blockBytes) * blockBytes
    return {
      layer,
      width,
      hasVelocity: hasMomentum,
      matrix: reserve((inputs + 1) * width),
      velocity: reserve(hasMomentum ? (inputs + 1) * width : 0),
      sum: reserve(isPrivate ? (inputs + 1) * width : 0),
      rowStarts: reserve(4 * (rows + 1)),
      rowEntries: reserve(entryBytes * rows * inputs),
      columnStarts: reserve(4 * (inputs + 2)),
      columnEntries: reserve(entryBytes * rows * (inputs + 1)),
      outputs: reserve(rows * width),
    }
  })
  return { places, rates, end }
}

/** A network in the memory of a module. */
export class VectorNetwork {
  readonly #module: VectorModule
  readonly #places: readonly Places[]
  readonly #rates: number
  readonly #floats: Float32Array
  readonly #words: Int32Array
  #output = new Float64Array(0)

  constructor(module: VectorModule, places: readonly Places[], rates: number) {
    this.#module = module
    this.#places = places
    this.#rates = rates
    this.#floats = new Float32Array(module.memory.buffer)
    this.#words = new Int32Array(module.memory.buffer)
  }

  /** Takes the weights, and forgets the velocity. */
  load(weights: Float32Array): void {
    for (const { layer, matrix, velocity, hasVelocity, width } of this.#places) {
      const velocityBytes = hasVelocity ? (layer.inputs + 1) * width : 0
      this.#floats.fill(0, velocity >> 2, (velocity + velocityBytes) >> 2)
      // An overflow in an earlier training may have left no numbers between the rows.
      this.#floats.fill(0, matrix >> 2, (matrix + (layer.inputs + 1) * width) >> 2)
      for (let row = 0; row <= layer.inputs; row += 1) {
        const from = layer.matrixAt + row * layer.outputs
        this.#floats.set(weights.subarray(from, from + layer.outputs), (matrix + row * width) >> 2)
      }
    }
  }

  /** Writes the weights to `target`. */
  save(target: Float32Array): void {
    for (const { layer, matrix, width } of this.#places) {
      for (let row = 0; row <= layer.inputs; row += 1) {
        const from = (matrix + row * width) >> 2
        const values = this.#floats.subarray(from, from + layer.outputs)
        target.set(values, layer.matrixAt + row * layer.outputs)
      }
    }
  }

  /** Measures the examples `order[start]`, `order[start + 1]`, … and leaves the weights as they are. */
  measure(
    data: Dataset,
    order: Uint32Array,
    start: number,
    rows: number,
    divisor = rows,
  ): BatchLoss {
    this.#loadPixels(data, order, start, rows)
    for (const [index, place] of this.#places.entries()) {
      if (index > 0) this.#rectify(this.#places[index - 1]!, place, rows)
      const { matrix, rowStarts, outputs, width, layer } = place
      const biases = matrix + layer.inputs * width
      this.#module.forward(rows, rowStarts, matrix, biases, outputs, width)
    }
    return this.#loss(data, order, start, rows, divisor)
  }

  /** Makes one step of SGD. */
  step(
    data: Dataset,
    order: Uint32Array,
    start: number,
    rows: number,
    rates: StepRates,
  ): BatchLoss {
    const measured = this.measure(data, order, start, rows)
    const module = this.#module
    this.#floats[this.#rates >> 2] = rates.learningRate
    this.#floats[(this.#rates >> 2) + 1] = rates.momentum
    this.#backward(rows)
    for (const place of this.#places) {
      const { matrix, outputs: delta, width, layer, columnStarts, velocity } = place
      this.#transpose(place, rows)
      const inputs = layer.inputs + 1
      if (rates.momentum === 0) module.step(inputs, columnStarts, delta, matrix, width, this.#rates)
      else
        module.stepWithMomentum(
          ...([inputs, columnStarts, delta, matrix, width, this.#rates, velocity] as const),
        )
    }
    return measured
  }

  /** Makes one step that hides each of the first `rows` examples, by the rules of example-privacy.ts. */
  hiddenStep(
    data: Dataset,
    order: Uint32Array,
    rows: number,
    how: StepRates & StepPrivacy,
  ): BatchLoss {
    const measured = this.measure(data, order, 0, rows, 1)
    this.#backward(rows)
    for (let row = 0; row < rows; row += 1) this.#clipRow(row, how.clip)
    // A step from zero with a rate of -1 leaves the sum of the gradients.
    this.#floats[this.#rates >> 2] = -1
    for (const place of this.#places) {
      const { sum, outputs: delta, width, layer, columnStarts } = place
      this.#transpose(place, rows)
      this.#floats.fill(0, sum >> 2, (sum + (layer.inputs + 1) * width) >> 2)
      this.#module.step(layer.inputs + 1, columnStarts, delta, sum, width, this.#rates)
      this.#descendNoisily(place, how)
    }
    return measured
  }

  #backward(rows: number): void {
    for (let index = this.#places.length - 1; index > 0; index -= 1) {
      const { matrix, outputs: delta, width, rowStarts } = this.#places[index]!
      const before = this.#places[index - 1]!
      // The outputs of the layer before are in the entries, so their place takes the gradient.
      this.#floats.fill(0, before.outputs >> 2, (before.outputs + rows * before.width) >> 2)
      this.#module.backward(rows, rowStarts, matrix, delta, width, before.outputs, before.width)
    }
  }

  /** Cuts off the gradient of a row, which is the product of its inputs and its delta. */
  #clipRow(row: number, clip: number): void {
    const [words, floats] = [this.#words, this.#floats]
    let squares = 0
    for (const { rowStarts, outputs, width, layer } of this.#places) {
      const start = (rowStarts >> 2) + row
      // The bias has an input of 1.
      let inputs = 1
      for (let at = words[start]! >> 2; at < words[start + 1]! >> 2; at += 2)
        inputs += floats[at + 1]! ** 2
      const from = (outputs + row * width) >> 2
      let deltas = 0
      for (let at = from; at < from + layer.outputs; at += 1) deltas += floats[at]! ** 2
      squares += layerSquares(inputs, deltas)
    }
    const scale = clipScale(squares, clip)
    for (const { rowStarts, outputs, width, layer } of this.#places) {
      const [from, start] = [(outputs + row * width) >> 2, (rowStarts >> 2) + row]
      if (scale === 0) {
        floats.fill(0, from, from + (width >> 2))
        for (let at = words[start]! >> 2; at < words[start + 1]! >> 2; at += 2) floats[at + 1] = 0
      } else for (let at = from; at < from + layer.outputs; at += 1) floats[at]! *= scale
    }
  }

  #descendNoisily(place: Places, how: StepRates & StepPrivacy): void {
    const { matrix, velocity, hasVelocity, sum, width, layer } = place
    const floats = this.#floats
    for (let row = 0; row <= layer.inputs; row += 1) {
      const [weights, speeds] = [(matrix + row * width) >> 2, (velocity + row * width) >> 2]
      const from = (sum + row * width) >> 2
      hideSum(floats.subarray(from, from + layer.outputs), how)
      for (let at = 0; at < layer.outputs; at += 1) {
        const change = floats[from + at]! + (hasVelocity ? how.momentum * floats[speeds + at]! : 0)
        if (hasVelocity) floats[speeds + at] = change
        floats[weights + at]! -= how.learningRate * change
      }
    }
  }

  #loadPixels(data: Dataset, order: Uint32Array, start: number, rows: number): void {
    const { rowStarts, rowEntries, width, layer } = this.#places[0]!
    const { images } = data
    const [words, floats] = [this.#words, this.#floats]
    let entry = rowEntries >> 2
    for (let row = 0; row < rows; row += 1) {
      words[(rowStarts >> 2) + row] = entry << 2
      const base = order[start + row]! * layer.inputs
      for (let pixel = 0; pixel < layer.inputs; pixel += 1) {
        const value = images[base + pixel]!
        if (value === 0) continue
        words[entry] = pixel * width
        floats[entry + 1] = value / 255
        entry += 2
      }
    }
    words[(rowStarts >> 2) + rows] = entry << 2
  }

  /** The inputs of a layer are the outputs of the one before that are above 0. */
  #rectify(before: Places, { rowStarts, rowEntries, width }: Places, rows: number): void {
    const [words, floats] = [this.#words, this.#floats]
    let entry = rowEntries >> 2
    for (let row = 0; row < rows; row += 1) {
      words[(rowStarts >> 2) + row] = entry << 2
      const base = (before.outputs + row * before.width) >> 2
      for (let unit = 0; unit < before.layer.outputs; unit += 1) {
        const value = floats[base + unit]!
        if (!(value > 0)) continue
        words[entry] = unit * width
        floats[entry + 1] = value
        entry += 2
      }
    }
    words[(rowStarts >> 2) + rows] = entry << 2
  }

  /** Replaces the outputs by the gradient of the loss, divided by `divisor`. */
  #loss(
    data: Dataset,
    order: Uint32Array,
    start: number,
    rows: number,
    divisor: number,
  ): BatchLoss {
    const { outputs, width, layer } = this.#places.at(-1)!
    const { outputs: classes } = layer
    if (this.#output.length < rows * classes) this.#output = new Float64Array(rows * classes)
    const output = this.#output
    for (let row = 0; row < rows; row += 1) {
      const base = (outputs + row * width) >> 2
      for (let at = 0; at < classes; at += 1) output[row * classes + at] = this.#floats[base + at]!
    }
    const measured = softmaxLoss(output, rows, classes, data.labels, order, start)
    for (let row = 0; row < rows; row += 1) {
      const base = (outputs + row * width) >> 2
      for (let at = 0; at < classes; at += 1)
        this.#floats[base + at] = output[row * classes + at]! / divisor
    }
    return measured
  }

  /** Lists the entries of each input, and those of the biases, as places of rows of outputs. */
  #transpose(place: Places, rows: number): void {
    const { layer, rowStarts, columnStarts, columnEntries, width } = place
    const [words, floats] = [this.#words, this.#floats]
    const [starts, from] = [columnStarts >> 2, rowStarts >> 2]
    words.fill(0, starts, starts + layer.inputs + 2)
    const [first, last] = [words[from]! >> 2, words[from + rows]! >> 2]
    // Counts are kept two places further on, so that the starts are right after the last entry.
    for (let entry = first; entry < last; entry += 2)
      words[starts + words[entry]! / width + 2]! += 1
    words[starts] = columnEntries
    words[starts + 1] = columnEntries
    for (let column = 2; column <= layer.inputs + 1; column += 1)
      words[starts + column] = words[starts + column - 1]! + entryBytes * words[starts + column]!
    for (let row = 0; row < rows; row += 1) {
      const end = words[from + row + 1]! >> 2
      for (let entry = words[from + row]! >> 2; entry < end; entry += 2) {
        const column = starts + words[entry]! / width + 1
        const at = words[column]! >> 2
        words[column]! += entryBytes
        words[at] = row * width
        floats[at + 1] = floats[entry + 1]!
      }
    }
    let at = words[starts + layer.inputs]! >> 2
    for (let row = 0; row < rows; row += 1, at += 2) {
      words[at] = row * width
      floats[at + 1] = 1
    }
    words[starts + layer.inputs + 1] = at << 2
  }
}
