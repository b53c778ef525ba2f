// Keys that one TPM 2.0 has wrapped, so that only it can use them. It signs, quotes the state of
// its machine, and stores small secrets that no other machine can read. This uses the programs of
// tpm2-tools.

import { createHash } from 'node:crypto'
import type { Store } from '@myelin/base'
import { is } from '@myelin/base/options'
import {
  checkKeyLabel,
  type KeyAlgorithm,
  type KeyEntry,
  type KeyProvider,
  type SigningKey,
} from '@myelin/identity'
import { algorithmMissing, checkOptions, KeystoreError, providerClosed } from '../errors.ts'
import { pcrsMax, quoteNonceBytesMax, quoteNonceBytesMin, tpmSecretBytesMax } from '../limits.ts'
import type { PcrValue, Quote } from './quote.ts'
import { type TpmObject, TpmObjects } from './tpm-objects.ts'
import { TpmTools, type TpmToolsOptions } from './tpm-tools.ts'

/** Options of `tpmKeys`. */
export interface TpmOptions extends TpmToolsOptions {
  /** Where the wrapped keys are stored, as `tpm/…`. */
  readonly store: Store
}

/** Options of a quote. */
export interface QuoteOptions {
  /** 16 to 32 random bytes that the verifier has created for this quote. */
  readonly nonce: Uint8Array
  /** Registers of the SHA-256 bank. */
  readonly pcrs: readonly number[]
  /** The attestation key, which is created when it is first used. The default is `attestation`. */
  readonly label?: string
}

/** A key provider with the further functions of a TPM. */
export interface TpmKeys extends KeyProvider {
  /** Returns what this machine has started, signed by a key that signs nothing else. */
  quote(options: QuoteOptions): Promise<Quote>
  /** Returns the SPKI of that key for verifiers. Obtain it while you trust this machine. */
  attestationKey(label?: string): Promise<Uint8Array>
  /** Stores up to 128 bytes that only this TPM can read. Throws `IDENTITY_KEY_EXISTS`. */
  sealSecret(label: string, secret: Uint8Array): Promise<void>
  /** Returns undefined if there is none with this label. The caller wipes it. */
  openSecret(label: string): Promise<Uint8Array | undefined>
}

type TpmAlgorithm = 'ecdsa-p256' | 'ecdsa-p384' | 'rsa-2048' | 'rsa-3072'

/** Key and scheme in the names of tpm2-tools, and the hash that is signed. */
const kinds: Readonly<Record<TpmAlgorithm, readonly [key: string, hash: 'sha256' | 'sha384']>> = {
  'ecdsa-p256': ['ecc256:ecdsa-sha256:null', 'sha256'],
  'ecdsa-p384': ['ecc384:ecdsa-sha384:null', 'sha384'],
  'rsa-2048': ['rsa2048:rsassa-sha256:null', 'sha256'],
  'rsa-3072': ['rsa3072:rsassa-sha256:null', 'sha256'],
}
const algorithms = Object.keys(kinds) as TpmAlgorithm[]

/**
 * The key never leaves this TPM or its parent, and is exempt from lockouts because it has no
 * password (Part 1, §25).
 */
const staysHere = 'fixedtpm|fixedparent|userwithauth|noda'
const madeHere = `${staysHere}|sensitivedataorigin|sign`
const digestBytes = 32

/**
 * Finds the TPM. Throws `KEYSTORE_UNAVAILABLE` without tpm2-tools, and `KEYSTORE_PLACE` without a
 * TPM.
 */
export async function tpmKeys(options: TpmOptions): Promise<TpmKeys> {
  checkOptions('tpmKeys', options, { store: is.object, tcti: is.text })
  const tools = await TpmTools.open(options)
  try {
    await tools.exclusive(() => tools.run(['getrandom', '--hex', '8']))
    return new Tpm(tools, options.store)
  } catch (error) {
    await tools.close()
    throw error
  }
}

export class Tpm implements TpmKeys {
  readonly name = 'tpm'
  readonly algorithms = algorithms
  readonly #tools: TpmTools
  readonly #objects: TpmObjects
  #isClosed = false

  constructor(tools: TpmTools, store: Store) {
    this.#tools = tools
    this.#objects = new TpmObjects(tools, store)
  }

  async generate(label: string, algorithm: KeyAlgorithm): Promise<SigningKey> {
    this.#check(label)
    if (!isTpmAlgorithm(algorithm)) throw algorithmMissing(algorithm, algorithms)
    const args = ['-G', kinds[algorithm][0], '-a', madeHere]
    return this.#signing(await this.#objects.create({ kind: 'signing', label, algorithm, args }))
  }

  async open(label: string): Promise<SigningKey | undefined> {
    this.#check(label)
    const object = await this.#objects.get('signing', label)
    return object === undefined ? undefined : this.#signing(object)
  }

  async list(): Promise<readonly KeyEntry[]> {
    this.#checkOpen()
    const objects = await this.#objects.list('signing')
    return objects.map((object) => {
      const { label, publicKey } = object
      return { label, algorithm: algorithmOf(object), publicKey }
    })
  }

  async remove(label: string): Promise<boolean> {
    this.#check(label)
    return await this.#objects.remove('signing', label)
  }

  async quote(options: QuoteOptions): Promise<Quote> {
    checkOptions('quote', options, { nonce: is.bytes, pcrs: is.list, label: is.text })
    const { nonce, pcrs, label = 'attestation' } = options
    this.#check(label)
    checkQuote(nonce, pcrs)
    const key = await this.#attestation(label)
    return await this.#objects.use(key, (context) =>
      quoteWith(this.#tools, context, { nonce, pcrs }),
    )
  }

  async attestationKey(label = 'attestation'): Promise<Uint8Array> {
    this.#check(label)
    return (await this.#attestation(label)).publicKey
  }

  async sealSecret(label: string, secret: Uint8Array): Promise<void> {
    this.#check(label)
    if (secret.length === 0 || secret.length > tpmSecretBytesMax)
      throw optionError(
        `a TPM can seal 1 to ${tpmSecretBytesMax} bytes; encrypt longer data with a key, and seal that key`,
      )
    const args = ['-a', staysHere, '-i', '-']
    await this.#objects.create({ kind: 'secret', label, algorithm: 'secret', args, input: secret })
  }

  async openSecret(label: string): Promise<Uint8Array | undefined> {
    this.#check(label)
    const object = await this.#objects.get('secret', label)
    if (object === undefined) return undefined
    return await this.#objects.use(object, (context) => this.#tools.run(['unseal', '-c', context]))
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#isClosed) return
    this.#isClosed = true
    await this.#tools.close()
  }

  #signing(object: TpmObject): SigningKey {
    const algorithm = algorithmOf(object)
    const sign = (message: Uint8Array) => this.#sign(object, kinds[algorithm][1], message)
    return { algorithm, publicKey: object.publicKey, sign }
  }

  async #sign(object: TpmObject, hash: string, message: Uint8Array): Promise<Uint8Array> {
    this.#checkOpen()
    // The hash is computed now, because the caller may reuse the message while it waits.
    const digest = new Uint8Array(createHash(hash).update(message).digest())
    return await this.#objects.use(object, async (context) => {
      const input = await this.#tools.write('digest', digest)
      const signature = ['-f', 'plain', '-o', this.#tools.path('signature')]
      await this.#tools.run(['sign', '-Q', '-c', context, '-g', hash, '-d', ...signature, input])
      return await this.#tools.read('signature')
    })
  }

  async #attestation(label: string): Promise<TpmObject> {
    const known = await this.#objects.get('attestation', label)
    if (known !== undefined) return known
    const algorithm = 'ecdsa-p256'
    // The key is restricted: it only signs what this TPM itself has created, so it cannot be used
    // to sign a forged quote.
    const args = ['-G', kinds[algorithm][0], '-a', `${madeHere}|restricted`]
    return await this.#objects.create({ kind: 'attestation', label, algorithm, args })
  }

  #check(label: string): void {
    this.#checkOpen()
    checkKeyLabel(label)
  }

  #checkOpen(): void {
    if (this.#isClosed) throw providerClosed()
  }
}

function isTpmAlgorithm(algorithm: string): algorithm is TpmAlgorithm {
  return Object.hasOwn(kinds, algorithm)
}

function algorithmOf({ algorithm, label }: TpmObject): TpmAlgorithm {
  if (isTpmAlgorithm(algorithm)) return algorithm
  const message = `the key "${label}" has an unknown algorithm; restore its file or create a new key`
  throw new KeystoreError('KEYSTORE_ANSWER', message, { kind: 'usage' })
}

function checkQuote(nonce: Uint8Array, pcrs: readonly number[]): void {
  const [least, most] = [quoteNonceBytesMin, quoteNonceBytesMax]
  if (nonce.length < least || nonce.length > most)
    throw optionError(`the nonce of a quote must have ${least} to ${most} bytes`)
  const isRegister = (index: number) => Number.isInteger(index) && index >= 0 && index < pcrsMax
  if (pcrs.length === 0 || !pcrs.every(isRegister))
    throw optionError(`a quote needs at least one register from 0 to ${pcrsMax - 1}`)
}

function splitValues(bytes: Uint8Array, indices: readonly number[]): PcrValue[] {
  if (bytes.length !== indices.length * digestBytes) {
    const message = 'the TPM did not return all registers; use those of its SHA-256 bank'
    throw new KeystoreError('KEYSTORE_ANSWER', message, { kind: 'usage' })
  }
  return indices.map((index, i) => ({
    index,
    value: bytes.slice(i * digestBytes, (i + 1) * digestBytes),
  }))
}

function optionError(message: string): KeystoreError {
  return new KeystoreError('KEYSTORE_OPTION', message, { kind: 'usage' })
}

/** Quotes with a loaded key. Call this only within `exclusive`. */
export async function quoteWith(
  tools: TpmTools,
  context: string,
  { nonce, pcrs }: QuoteOptions,
): Promise<Quote> {
  const indices = [...new Set(pcrs)].sort((a, b) => a - b)
  const [attest, signature, values] = ['quote.msg', 'quote.sig', 'quote.pcrs'] as const
  const path = (name: string) => tools.path(name)
  const about = ['-c', context, '-l', `sha256:${indices.join()}`, '-g', 'sha256']
  const written = ['-m', path(attest), '-s', path(signature), '-f', 'plain', '-o', path(values)]
  const drawn = ['-q', Buffer.from(nonce).toString('hex')]
  await tools.run(['quote', '-Q', ...about, ...drawn, ...written, '-F', 'values'])
  return {
    attest: await tools.read(attest),
    signature: await tools.read(signature),
    pcrs: splitValues(await tools.read(values), indices),
  }
}
