// The side of the client: it makes a secret key, which never leaves this object.

import type { Decryptor, Encryptor, KeyGenerator } from 'node-seal/allows'
import { scoreDecimals, scoreMax } from '../limits.ts'
import { keysOf, packRows, queryScale, unpackRows } from './layout.ts'
import type { Scheme } from './scheme.ts'
import type { Framed } from './seal-form.ts'

/** It lives as long as its thread. */
export class KeyHolder {
  readonly #scheme: Scheme
  readonly #generator: KeyGenerator
  readonly #encryptor: Encryptor
  readonly #decryptor: Decryptor

  constructor(scheme: Scheme) {
    const { seal, context } = scheme
    this.#scheme = scheme
    this.#generator = new seal.KeyGenerator(context)
    using secret = this.#generator.secretKey()
    using open = this.#generator.createPublicKey()
    this.#encryptor = new seal.Encryptor(context, open, secret)
    this.#decryptor = new seal.Decryptor(context, secret)
  }

  /** Returns the key at this place of `keysOf`, with which a server can compute but not decrypt. */
  key(part: number): Uint8Array {
    const kind = keysOf(this.#scheme.layout)[part]!
    using key =
      kind === 'relinearise'
        ? this.#generator.createRelinKeysSerializable()
        : this.#generator.createGaloisKeysSerializableWithSteps(Int32Array.of(kind))
    return this.#scheme.save(key)
  }

  /** Takes the inputs row by row. */
  encrypt(inputs: Float32Array): Uint8Array {
    using plain = this.#scheme.encode(packRows(this.#scheme.layout, inputs), queryScale)
    using query = this.#encryptor.encryptSymmetricSerializable(plain)
    return this.#scheme.save(query)
  }

  /** Returns the rounded scores row by row, or undefined for what no honest server can have computed. */
  decrypt(answer: Framed, rows: number): Float32Array | undefined {
    const { seal, encoder, layout } = this.#scheme
    using cipher = new seal.Ciphertext()
    using plain = new seal.Plaintext()
    if (!this.#scheme.load(cipher, answer)) return undefined
    this.#decryptor.decrypt(cipher, plain)
    const slots: Float64Array = encoder.decodeFloat64(plain)
    // With wrong keys one slot can be in the range by chance, but not thousands.
    if (!slots.every((score) => Math.abs(score) <= scoreMax)) return undefined
    const scores = unpackRows(layout, slots, rows)
    return Float32Array.from(scores, (score) => Number(score.toFixed(scoreDecimals)))
  }
}
