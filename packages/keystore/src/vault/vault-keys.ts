// Keys in the transit engine of Vault or OpenBao: the server signs, and the keys never leave it.
// https://openbao.org/api-docs/secret/transit/
//
// If a key is rotated there, an opened key keeps its version, because the public key must not
// change under a certificate.

import { createHash, createPublicKey } from 'node:crypto'
import type { Clock } from '@myelin/base'
import { is, type OptionRules } from '@myelin/base/options'
import { systemClock } from '@myelin/base/system'
import { encodeSpki } from '@myelin/crypto'
import {
  checkKeyLabel,
  type KeyAlgorithm,
  type KeyEntry,
  type KeyProvider,
  type SigningKey,
} from '@myelin/identity'
import {
  algorithmMissing,
  checkOptions,
  KeystoreError,
  keyExists,
  keyGone,
  providerClosed,
} from '../errors.ts'
import { keysMax, vaultMessageBytesMax } from '../limits.ts'
import { VaultClient, type VaultClientOptions, type VaultData } from './vault-client.ts'

/** Options of `vaultKeys`. */
export interface VaultOptions extends Omit<VaultClientOptions, 'clock'> {
  /** Where the transit engine is mounted. The default is `transit`. */
  readonly mount?: string | undefined
  readonly clock?: Clock
}

type VaultAlgorithm = Exclude<KeyAlgorithm, `${string}-dsa-${string}`>

/**
 * The hash that is signed. An Ed25519 key signs the message itself. The server uses the same names
 * for the types.
 */
const hashes: Readonly<Record<VaultAlgorithm, 'sha256' | 'sha384' | undefined>> = {
  ed25519: undefined,
  'ecdsa-p256': 'sha256',
  'ecdsa-p384': 'sha384',
  'rsa-2048': 'sha256',
  'rsa-3072': 'sha256',
  'rsa-4096': 'sha256',
}
const algorithms = Object.keys(hashes) as VaultAlgorithm[]

interface TransitKey {
  readonly label: string
  readonly algorithm: VaultAlgorithm
  readonly version: number
  readonly publicKey: Uint8Array
}

const vaultRules: OptionRules<VaultOptions> = {
  mount: is.text,
  clock: is.object,
  address: is.text,
  token: is.callback,
  namespace: is.text,
  ca: is.text,
  http: is.object,
}

/**
 * Finds the server. Whether the token may use a key is only known when it does. Throws
 * `KEYSTORE_PLACE` or `KEYSTORE_OPTION`.
 */
export async function vaultKeys(options: VaultOptions): Promise<KeyProvider> {
  checkOptions('vaultKeys', options, vaultRules)
  const keys = new VaultKeys(options)
  await keys.connect()
  return keys
}

class VaultKeys implements KeyProvider {
  readonly name = 'vault'
  readonly algorithms = algorithms
  readonly #client: VaultClient
  readonly #mount: string
  /**
   * Labels whose keys are being created, because the server would confuse a second request with the
   * first.
   */
  readonly #pending = new Set<string>()
  #isClosed = false

  constructor(options: VaultOptions) {
    const { mount = 'transit', clock = systemClock, ...client } = options
    if (!/^[A-Za-z0-9_-]+(?:\/[A-Za-z0-9_-]+)*$/.test(mount)) {
      const message = `"${mount.slice(0, 80)}" is not a valid mount path for a transit engine; the usual one is transit`
      throw new KeystoreError('KEYSTORE_OPTION', message, { kind: 'usage' })
    }
    this.#mount = mount
    this.#client = new VaultClient({ ...client, clock })
  }

  async connect(): Promise<void> {
    await this.#client.connect()
  }

  async generate(label: string, algorithm: KeyAlgorithm): Promise<SigningKey> {
    this.#check(label)
    if (!isVaultAlgorithm(algorithm)) throw algorithmMissing(algorithm, algorithms)
    if (this.#pending.has(label)) throw keyExists(label)
    this.#pending.add(label)
    try {
      const path = this.#path('keys', label)
      if ((await this.#client.call({ method: 'GET', path })) !== undefined) throw keyExists(label)
      const body = { type: algorithm, exportable: false, allow_plaintext_backup: false }
      await this.#client.call({ method: 'POST', path, body })
      const made = await this.#find(label)
      if (made?.algorithm === algorithm) return this.#signing(made)
      throw nonsense(`made no ${algorithm} key "${label}"`)
    } finally {
      this.#pending.delete(label)
    }
  }

  async open(label: string): Promise<SigningKey | undefined> {
    this.#check(label)
    const key = await this.#find(label)
    return key === undefined ? undefined : this.#signing(key)
  }

  /** Lists the keys that can sign. A transit engine also has others. */
  async list(): Promise<readonly KeyEntry[]> {
    this.#checkOpen()
    const path = `${this.#mount}/keys?list=true`
    const { keys = [] } = (await this.#client.call({ method: 'GET', path })) ?? {}
    if (!Array.isArray(keys)) throw nonsense('lists no keys')
    const entries: KeyEntry[] = []
    for (const label of keys.slice(0, keysMax)) {
      const key = await this.#find(String(label)).catch((error) => {
        // A token may not be allowed to see every key.
        if (error instanceof KeystoreError && error.code === 'KEYSTORE_LOGIN') return undefined
        throw error
      })
      if (key === undefined) continue
      const { algorithm, publicKey } = key
      entries.push({ label: key.label, algorithm, publicKey })
    }
    return entries
  }

  async remove(label: string): Promise<boolean> {
    this.#check(label)
    const path = this.#path('keys', label)
    if ((await this.#client.call({ method: 'GET', path })) === undefined) return false
    const body = { deletion_allowed: true }
    await this.#client.call({ method: 'POST', path: `${path}/config`, body })
    await this.#client.call({ method: 'DELETE', path })
    return true
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isClosed = true
    this.#client.close()
  }

  async #find(label: string): Promise<TransitKey | undefined> {
    const data = await this.#client.call({ method: 'GET', path: this.#path('keys', label) })
    return data === undefined ? undefined : transitKeyOf(label, data)
  }

  #signing(key: TransitKey): SigningKey {
    const { algorithm, publicKey } = key
    return { algorithm, publicKey, sign: (message) => this.#sign(key, message) }
  }

  async #sign(key: TransitKey, message: Uint8Array): Promise<Uint8Array> {
    this.#checkOpen()
    const { label, algorithm, version } = key
    const hash = hashes[algorithm]
    if (hash === undefined && message.length > vaultMessageBytesMax) {
      const text = `a transit engine can sign at most ${vaultMessageBytesMax} bytes with Ed25519`
      throw new KeystoreError('KEYSTORE_REFUSED', text, { kind: 'usage' })
    }
    const input = hash === undefined ? message : createHash(hash).update(message).digest()
    const body = {
      input: Buffer.from(input).toString('base64'),
      key_version: version,
      ...(hash !== undefined && { prehashed: true, hash_algorithm: namesOfHashes[hash] }),
      // The server's defaults are PSS for RSA and ASN.1 for ECDSA. Both are set explicitly.
      ...(algorithm.startsWith('rsa-') && { signature_algorithm: 'pkcs1v15' }),
      ...(algorithm.startsWith('ecdsa-') && { marshaling_algorithm: 'asn1' }),
    }
    const path = this.#path('sign', label)
    const data = await this.#client.call({ method: 'POST', path, body }).catch(async (error) => {
      // The server reports a missing key as a bad request, like other errors.
      const isRefusal = error instanceof KeystoreError && error.code === 'KEYSTORE_REFUSED'
      throw isRefusal && (await this.#find(label)) === undefined ? keyGone(label) : error
    })
    if (data === undefined) throw keyGone(label)
    // The form is `vault:v1:<base64>`.
    const [, , text] = typeof data.signature === 'string' ? data.signature.split(':') : []
    const signature = text === undefined ? undefined : new Uint8Array(Buffer.from(text, 'base64'))
    if (signature === undefined || signature.length === 0) throw nonsense('gave no signature')
    return signature
  }

  /** Labels need no encoding, because `checkKeyLabel` or the server has checked them. */
  #path(operation: 'keys' | 'sign', label: string): string {
    return `${this.#mount}/${operation}/${encodeURIComponent(label)}`
  }

  #check(label: string): void {
    this.#checkOpen()
    checkKeyLabel(label)
  }

  #checkOpen(): void {
    if (this.#isClosed) throw providerClosed()
  }
}

const namesOfHashes = { sha256: 'sha2-256', sha384: 'sha2-384' } as const

function isVaultAlgorithm(algorithm: unknown): algorithm is VaultAlgorithm {
  return typeof algorithm === 'string' && Object.hasOwn(hashes, algorithm)
}

/** Returns undefined for a key that does not sign in a supported way. */
function transitKeyOf(label: string, data: VaultData): TransitKey | undefined {
  const { type: algorithm, latest_version: version, keys } = data
  if (!isVaultAlgorithm(algorithm)) return undefined
  const latest = (keys as Record<string, { public_key?: unknown }> | undefined)?.[String(version)]
  const publicKey = publicKeyOf(algorithm, latest?.public_key)
  if (typeof version !== 'number' || publicKey === undefined)
    throw nonsense(`shows no public key of "${label}"`)
  return { label, algorithm, version, publicKey }
}

/** The key is in PEM, except for Ed25519, where it is 32 bytes in base64. */
function publicKeyOf(algorithm: VaultAlgorithm, text: unknown): Uint8Array | undefined {
  if (typeof text !== 'string') return undefined
  try {
    if (algorithm === 'ed25519')
      return encodeSpki('ed25519', new Uint8Array(Buffer.from(text, 'base64')))
    return new Uint8Array(createPublicKey(text).export({ type: 'spki', format: 'der' }))
  } catch {
    return undefined
  }
}

function nonsense(what: string): KeystoreError {
  const message = `the server ${what}; check that the address and mount lead to a transit engine of Vault or OpenBao`
  return new KeystoreError('KEYSTORE_ANSWER', message, { kind: 'protocol' })
}
