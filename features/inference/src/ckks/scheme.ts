// SEAL with one set of parameters. Its objects live in WebAssembly, where nothing collects them, so each has an owner.

import { importOptional } from '@myelin/base/optional'
import type { CKKSEncoder, MainModule, Plaintext, SEALContext } from 'node-seal/allows'
import { type Layout, parameterSets, primeBits } from './layout.ts'
import type { Framed } from './seal-form.ts'

/** Throws `BASE_PACKAGE` without `node-seal`. */
export function importSeal(): Promise<{ initialize(): Promise<MainModule> }> {
  // The default build throws for a product with zeros, and a model may have those.
  return importOptional('inference', importSealBuild)
}

interface Saved {
  saveToArray(mode: MainModule['ComprModeType']['none']): Uint8Array
}

interface Loaded {
  loadFromArray(context: SEALContext, bytes: Uint8Array): void
}

/** It lives as long as its thread. */
export class Scheme {
  readonly seal: MainModule
  readonly layout: Layout
  readonly context: SEALContext
  readonly encoder: CKKSEncoder
  readonly #primes: readonly bigint[]
  /** The id of the parameters at each level, by its number of primes. */
  readonly #ids = new Map<number, readonly bigint[]>()

  /** Throws `BASE_PACKAGE` without `node-seal`. */
  static async open(layout: Layout): Promise<Scheme> {
    const { initialize } = await importSeal()
    return new Scheme(await initialize(), layout)
  }

  private constructor(seal: MainModule, layout: Layout) {
    const { degree, primes } = parameterSets[layout.parameters]
    using parameters = new seal.EncryptionParameters(seal.SchemeType.ckks)
    using moduli = seal.CoeffModulus.Create(degree, new Int32Array(primes).fill(primeBits))
    parameters.setPolyModulusDegree(degree)
    parameters.setCoeffModulus(moduli)
    this.seal = seal
    this.layout = layout
    this.context = new seal.SEALContext(parameters, true, seal.SecLevelType.tc128)
    this.encoder = new seal.CKKSEncoder(this.context)
    this.#primes = [...seal.jsArrayFromVecModulus(moduli)]
    using owned = new DisposableStack()
    let level = owned.use(this.context.keyContextData())
    for (let left = primes; left > 0; left -= 1) {
      this.#ids.set(left, [...owned.use(level.parmsId()).values()])
      if (left > 1) level = owned.use(level.nextContextData())
    }
  }

  encode(slots: Float64Array, scale: number): Plaintext {
    const plain = new this.seal.Plaintext()
    this.encoder.encode(slots, scale, plain)
    return plain
  }

  save(object: Saved): Uint8Array {
    return object.saveToArray(this.seal.ComprModeType.none)
  }

  /**
   * Returns false for what SEAL would refuse. It must not come to that: each exception that leaves the WebAssembly
   * leaks some of its stack, and a few thousand of them overwrite its memory.
   */
  load(object: Loaded, { bytes, primes, ids, polynomials }: Framed): boolean {
    const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
    const id = this.#ids.get(primes)!
    const isOurs = (at: number) =>
      id.every((word, index) => view.getBigUint64(at + 8 * index, true) === word)
    if (!ids.every(isOurs) || !polynomials.every((at) => this.#isReduced(view, at, primes)))
      return false
    // It takes no `Buffer`.
    object.loadFromArray(this.context, new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.length))
    return true
  }

  #isReduced(view: DataView, start: number, primes: number): boolean {
    const { degree } = parameterSets[this.layout.parameters]
    let at = start
    for (const prime of this.#primes.slice(0, primes)) {
      const [high, low] = [Number(prime >> 32n), Number(prime & 0xffff_ffffn)]
      for (const end = at + 8 * degree; at < end; at += 8) {
        const upper = view.getUint32(at + 4, true)
        if (upper > high || (upper === high && view.getUint32(at, true) >= low)) return false
      }
    }
    return true
  }
}

/** It loads WebAssembly from its own folder, so the parameter hides it from bundlers. */
function importSealBuild(
  specifier = 'node-seal/allows',
): Promise<typeof import('node-seal/allows')> {
  return import(/* webpackIgnore: true */ /* @vite-ignore */ specifier)
}
