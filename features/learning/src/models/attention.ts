// Self-attention for texts (Vaswani et al. 2017, "Attention Is All You Need"). Each place asks all places up to its own
// for what it needs, with several heads. The result is added to the inputs, as the layers around it expect.
//
// The parameters are those of `MultiheadAttention` in PyTorch. Queries, keys and values come from one matrix.

import type { Backend } from './backend.ts'
import { dense } from './dense.ts'
import { type ModelLayer, type Parameter, type Size, turn, valuesOf } from './model-layer.ts'

const partNames = ['in_proj_weight', 'in_proj_bias', 'out_proj.weight', 'out_proj.bias']

/** `heads` has to divide the width of the text. */
export function attention(size: Size, heads: number): ModelLayer {
  const [places = 0, width = 0] = size
  const entry = dense(size, 3 * width)
  const exit = dense(size, width)
  const entryLength = entry.parameters.reduce((sum, { shape }) => sum + valuesOf(shape), 0)
  const parameters = [...entry.parameters, ...exit.parameters].map((one, at): Parameter => {
    return { ...one, name: partNames[at]! }
  })
  return {
    size,
    parameters,
    kept: heads * places * places + 4 * places * width,
    work: entry.work + exit.work + 2 * places * places * width,
    open(rowsMax, backend) {
      const [entryPass, exitPass] = [entry, exit].map((layer) => layer.open(rowsMax, backend))
      const output = new Float32Array(rowsMax * places * width)
      const inputDelta = new Float32Array(output.length)
      const mixer = new Mixer({ rowsMax, places, width, heads, backend })
      const partsOf = (all: Float32Array) =>
        [all.subarray(0, entryLength), all.subarray(entryLength)] as const
      return {
        forward(weights, input, rows) {
          const [first, last] = partsOf(weights)
          const mixed = mixer.forward(entryPass!.forward(first, input, rows), rows)
          const change = exitPass!.forward(last, mixed, rows)
          for (let at = 0; at < rows * places * width; at += 1)
            output[at] = input[at]! + change[at]!
          return output
        },
        backward(weights, delta, rows, gradient) {
          const [[first, last], [ofFirst, ofLast]] = [partsOf(weights), partsOf(gradient)]
          const mixed = exitPass!.backward(last, delta, rows, ofLast, false)
          const asked = mixer.backward(mixed, rows)
          const change = entryPass!.backward(first, asked, rows, ofFirst, false)
          for (let at = 0; at < rows * places * width; at += 1)
            inputDelta[at] = delta[at]! + change[at]!
          return inputDelta
        },
      }
    },
  }
}

interface MixerOptions {
  readonly rowsMax: number
  readonly places: number
  readonly width: number
  readonly heads: number
  readonly backend: Backend
}

/** Lets each place take a mean of the values of others, by how well their keys fit its query. */
class Mixer {
  readonly #options: MixerOptions
  readonly #output: Float32Array
  readonly #askedDelta: Float32Array
  /** The shares that each place takes, for each example and head. */
  readonly #shares: Float32Array
  #asked: Float32Array = new Float32Array(0)

  constructor(options: MixerOptions) {
    const { rowsMax, places, width, heads } = options
    this.#options = options
    this.#output = new Float32Array(rowsMax * places * width)
    this.#askedDelta = new Float32Array(3 * this.#output.length)
    this.#shares = new Float32Array(rowsMax * heads * places * places)
  }

  forward(asked: Float32Array, rows: number): Float32Array {
    const { places, width, heads, backend } = this.#options
    const depth = width / heads
    this.#asked = asked
    for (let head = 0; head < rows * heads; head += 1) {
      const [queries, keys, values] = [0, 1, 2].map((part) => this.#read(asked, head, part))
      const shares = this.#sharesOf(head)
      const b = turn(keys!, places, depth, new Float32Array(keys!.length))
      backend.multiply({ a: queries!, b, out: shares, rows: places, inner: depth, columns: places })
      for (let place = 0; place < places; place += 1)
        softmax(shares.subarray(place * places, (place + 1) * places), place + 1, depth)
      const out = new Float32Array(values!.length)
      backend.multiply({
        a: shares,
        b: values!,
        out,
        rows: places,
        inner: places,
        columns: depth,
      })
      this.#write(out, this.#output, head, { step: width, part: 0 })
    }
    return this.#output
  }

  backward(delta: Float32Array, rows: number): Float32Array {
    const { places, width, heads, backend } = this.#options
    const depth = width / heads
    const square = { rows: places, inner: places, columns: depth }
    const scale = 1 / Math.sqrt(depth)
    for (let head = 0; head < rows * heads; head += 1) {
      const [queries, keys, values] = [0, 1, 2].map((part) => this.#read(this.#asked, head, part))
      const own = this.#readFrom(delta, head, { step: width, part: 0 })
      const shares = this.#sharesOf(head)
      const ofShares = new Float32Array(shares.length)
      const b = turn(values!, places, depth, new Float32Array(values!.length))
      backend.multiply({ a: own, b, out: ofShares, rows: places, inner: depth, columns: places })
      for (let place = 0; place < places; place += 1) {
        const [from, to] = [place * places, (place + 1) * places]
        let common = 0
        for (let at = from; at < to; at += 1) common += shares[at]! * ofShares[at]!
        for (let at = from; at < to; at += 1)
          ofShares[at] = scale * shares[at]! * (ofShares[at]! - common)
      }
      const [ofQueries, ofKeys, ofValues] = [queries, keys, values].map(
        (one) => new Float32Array(one!.length),
      )
      backend.multiply({ ...square, a: ofShares, b: keys!, out: ofQueries! })
      backend.multiply({ ...square, a: ofShares, b: queries!, out: ofKeys!, isTurned: true })
      backend.multiply({ ...square, a: shares, b: own, out: ofValues!, isTurned: true })
      for (const [part, one] of [ofQueries, ofKeys, ofValues].entries())
        this.#write(one!, this.#askedDelta, head, { step: 3 * width, part })
    }
    return this.#askedDelta
  }

  #sharesOf(head: number): Float32Array {
    const length = this.#options.places ** 2
    return this.#shares.subarray(head * length, (head + 1) * length)
  }

  /** Returns the queries (0), keys (1) or values (2) of a head, with a row for each place. */
  #read(asked: Float32Array, head: number, part: number): Float32Array {
    return this.#readFrom(asked, head, { step: 3 * this.#options.width, part })
  }

  #readFrom(all: Float32Array, head: number, where: Columns): Float32Array {
    const { places, width, heads } = this.#options
    const depth = width / heads
    const own = new Float32Array(places * depth)
    for (let place = 0; place < places; place += 1) {
      const from = this.#placeOf(head, place, where)
      own.set(all.subarray(from, from + depth), place * depth)
    }
    return own
  }

  #write(own: Float32Array, all: Float32Array, head: number, where: Columns): void {
    const { places, width, heads } = this.#options
    const depth = width / heads
    for (let place = 0; place < places; place += 1)
      all.set(own.subarray(place * depth, (place + 1) * depth), this.#placeOf(head, place, where))
  }

  #placeOf(head: number, place: number, { step, part }: Columns): number {
    const { places, width, heads } = this.#options
    const example = Math.floor(head / heads)
    return (example * places + place) * step + part * width + (head % heads) * (width / heads)
  }
}

/** The columns of a head: in rows of `step` numbers, behind `part` times the width of the text. */
interface Columns {
  readonly step: number
  readonly part: number
}

/** Turns the first `count` scores into shares, and the others, which are of later places, into zeros. */
function softmax(scores: Float32Array, count: number, depth: number): void {
  const scale = 1 / Math.sqrt(depth)
  let [largest, sum] = [Number.NEGATIVE_INFINITY, 0]
  for (let at = 0; at < count; at += 1) largest = Math.max(largest, scores[at]! * scale)
  for (let at = 0; at < count; at += 1) {
    const power = Math.exp(scores[at]! * scale - largest)
    scores[at] = power
    sum += power
  }
  for (let at = 0; at < count; at += 1) scores[at]! /= sum
  scores.fill(0, count)
}
