// The side of the server: computes a model on the ciphertexts of clients, each with its own keys.

import type { Ciphertext, Evaluator, GaloisKeys, Plaintext, RelinKeys } from 'node-seal/allows'
import { biasSlots, type DenseLayer, diagonalCount, diagonalSlots } from './dense-layer.ts'
import { keysOf, parameterSets, periodOf, rowsOf, stride } from './layout.ts'
import type { Scheme } from './scheme.ts'
import type { Framed } from './seal-form.ts'

/** In the order of `keysOf`. */
type Keys = (GaloisKeys | RelinKeys | undefined)[]

interface EncodedLayer {
  readonly diagonals: readonly Plaintext[]
  /** At the level and the scale of the sum. */
  readonly biases: Plaintext
}

/** It lives as long as its thread. Its owner bounds the clients. */
export class Evaluation {
  readonly #scheme: Scheme
  readonly #evaluator: Evaluator
  readonly #layers: readonly DenseLayer[]
  /** Made for the first query. All queries have the same level and scale. */
  readonly #encoded: EncodedLayer[] = []
  readonly #clients = new Map<string, Keys>()

  constructor(scheme: Scheme, layers: readonly DenseLayer[]) {
    this.#scheme = scheme
    this.#evaluator = new scheme.seal.Evaluator(scheme.context)
    this.#layers = layers
  }

  keep(client: string, part: number, bytes: Framed): 'ok' | 'malformed' {
    const { seal, layout } = this.#scheme
    const key =
      keysOf(layout)[part] === 'relinearise' ? new seal.RelinKeys() : new seal.GaloisKeys()
    if (!this.#scheme.load(key, bytes)) {
      key.delete()
      return 'malformed'
    }
    const keys = this.#clients.get(client) ?? []
    keys[part]?.delete()
    keys[part] = key
    this.#clients.set(client, keys)
    return 'ok'
  }

  forget(client: string): void {
    for (const key of this.#clients.get(client) ?? []) key?.delete()
    this.#clients.delete(client)
  }

  answer(client: string, query: Framed): Uint8Array | 'forgotten' | 'malformed' {
    const { seal, layout } = this.#scheme
    const evaluator = this.#evaluator
    const keys = this.#clients.get(client) ?? []
    if (!keysOf(layout).every((_, part) => keys[part] !== undefined)) return 'forgotten'
    using values = new seal.Ciphertext()
    if (!this.#scheme.load(values, query)) return 'malformed'
    for (const index of this.#layers.keys()) {
      if (index > 0) {
        evaluator.squareInplace(values)
        evaluator.relinearizeInplace(values, keys.at(-1) as RelinKeys)
        evaluator.rescaleToNextInplace(values)
      }
      this.#apply(index, values, keys)
    }
    return this.#scheme.save(values)
  }

  /** Replaces the values with the outputs of a layer, in small and large steps of rotation. */
  #apply(index: number, values: Ciphertext, keys: Keys): void {
    const evaluator = this.#evaluator
    const layer = this.#layers[index]!
    this.#encoded[index] ??= this.#encode(index, values)
    const { diagonals, biases } = this.#encoded[index]
    using owned = new DisposableStack()
    const turned = [owned.use(values.copy())]
    while (turned.length < Math.min(stride, diagonals.length))
      turned.push(this.#rotate(owned.use(turned.at(-1)!.copy()), 1, keys))
    using term = new this.#scheme.seal.Ciphertext()
    const last = diagonals.length - 1
    for (let at = last; at >= 0; at -= 1) {
      evaluator.multiplyPlain(turned[at % stride]!, diagonals[at]!, at === last ? values : term)
      if (at < last) evaluator.addInplace(values, term)
      if (at > 0 && at % stride === 0) this.#rotate(values, stride, keys)
    }
    // With fewer outputs than inputs, each output is still spread over several blocks.
    for (let blocks = diagonals.length; blocks < periodOf(layer.inputs); blocks *= 2) {
      term.assign(values)
      evaluator.addInplace(values, this.#rotate(term, blocks, keys))
    }
    evaluator.addPlainInplace(values, biases)
    evaluator.rescaleToNextInplace(values)
  }

  /** Turns the values in place by a power of two. */
  #rotate(values: Ciphertext, blocks: number, keys: Keys): Ciphertext {
    let part = 0
    while (stride ** (part + 1) <= blocks) part += 1
    const slots = stride ** part * rowsOf(this.#scheme.layout)
    for (let left = blocks; left > 0; left -= stride ** part)
      this.#evaluator.rotateVectorInplace(values, slots, keys[part] as GaloisKeys)
    return values
  }

  #encode(index: number, values: Ciphertext): EncodedLayer {
    const { layout } = this.#scheme
    const layer = this.#layers[index]!
    const scale = parameterSets[layout.parameters].weightScales[index]!
    using level = values.parmsId()
    const encode = (slots: Float64Array, scale: number) => {
      const plain = this.#scheme.encode(slots, scale)
      this.#evaluator.plainModSwitchToInplace(plain, level)
      return plain
    }
    return {
      diagonals: Array.from({ length: diagonalCount(layer) }, (_, at) =>
        encode(diagonalSlots(layout, layer, at), scale),
      ),
      biases: encode(biasSlots(layout, layer), values.scale() * scale),
    }
  }
}
