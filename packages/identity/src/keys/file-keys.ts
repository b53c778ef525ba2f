// Signing keys in a store, with one encrypted document for each (sealed-secret.ts). A key is in
// memory from `open` until the provider is closed, and on disk it is only readable with the
// passphrase. Label, algorithm and public key are associated data, so renaming a file cannot make
// one key look like another.

import {
  base64urlDecode,
  base64urlEncode,
  equalBytes,
  type Random,
  type Store,
  utf8Encode,
} from '@myelin/base'
import { wipe } from '@myelin/crypto'
import { IdentityError } from '../errors.ts'
import {
  type KeyDocument,
  keyFileError,
  readKeyDocument,
  unsealDocument,
  writeKeyDocument,
} from './key-document.ts'
import { checkKeyLabel } from './key-label.ts'
import { MemoryKey } from './memory-key.ts'
import { sealSecret } from './sealed-secret.ts'
import {
  type KeyAlgorithm,
  type KeyEntry,
  type KeyProvider,
  keyAlgorithms,
  type SigningKey,
} from './signing-key.ts'

const formatName = 'myelin-signing-key'
const folder = 'keys/'
const suffix = '.key'

interface SigningKeyDocument extends KeyDocument {
  readonly label: string
  readonly algorithm: KeyAlgorithm
  /** The SPKI in base64url. */
  readonly publicKey: string
}

/** Options of `fileKeys`. */
export interface FileKeysOptions {
  /** Keys are stored as `keys/<label>.key`. */
  readonly store: Store
  /** Without a passphrase, everyone who can read the store can use the keys. */
  readonly passphrase: string | undefined
  readonly random: Random
}

/**
 * Stores keys in encrypted files. If two processes generate the same label at the same time, the
 * later one wins, because a store has one writer. Throws `IDENTITY_KEY_FILE` and
 * `IDENTITY_PASSPHRASE` in addition to the errors of `KeyProvider`.
 */
export function fileKeys(options: FileKeysOptions): KeyProvider {
  return new FileKeys(options)
}

class FileKeys implements KeyProvider {
  readonly name = 'file'
  readonly algorithms = keyAlgorithms
  readonly #options: FileKeysOptions
  /** Keys that were opened, by label. */
  readonly #open = new Map<string, MemoryKey>()
  /** Labels whose keys are being generated. */
  readonly #pending = new Set<string>()
  #isClosed = false

  constructor(options: FileKeysOptions) {
    this.#options = options
  }

  async generate(label: string, algorithm: KeyAlgorithm): Promise<SigningKey> {
    this.#check(label)
    if (!keyAlgorithms.includes(algorithm)) {
      const message = `${algorithm} is not a supported key algorithm; use ${keyAlgorithms.join(', ')}`
      throw new IdentityError('IDENTITY_KEY_ALGORITHM', message, { kind: 'usage' })
    }
    if (this.#pending.has(label)) throw keyExists(label)
    this.#pending.add(label)
    try {
      const { store } = this.#options
      if ((await store.get(pathOf(label))) !== undefined) throw keyExists(label)
      const key = MemoryKey.generate(algorithm)
      await writeKeyDocument(store, pathOf(label), this.#seal(label, key), { isNew: true })
      return this.#keep(label, key)
    } finally {
      this.#pending.delete(label)
    }
  }

  async open(label: string): Promise<SigningKey | undefined> {
    this.#check(label)
    const document = await this.#read(label)
    if (document === undefined) return undefined
    const expected = base64urlDecode(document.publicKey)
    const known = this.#open.get(label)
    if (known !== undefined && expected !== undefined && equalBytes(known.publicKey, expected))
      return known
    const path = pathOf(label)
    const { passphrase } = this.#options
    // Otherwise, an attacker who can write the file could replace an encrypted key by a plain one.
    if (passphrase !== undefined && (document.argon2id ?? document.pbkdf2) === undefined)
      throw keyFileError(path, 'it is not encrypted, although a passphrase was given')
    const associatedData = signingKeyBinding(document)
    const secret = unsealDocument(document, { path, passphrase, associatedData })
    try {
      const key = keyOf(secret, path)
      if (expected === undefined || !equalBytes(key.publicKey, expected))
        throw keyFileError(path, 'its public key does not belong to its secret')
      return this.#keep(label, key)
    } finally {
      wipe(secret)
    }
  }

  async list(): Promise<readonly KeyEntry[]> {
    this.#checkOpen()
    const entries: KeyEntry[] = []
    for (const path of await this.#options.store.list(folder)) {
      if (!path.endsWith(suffix)) continue
      const label = path.slice(folder.length, -suffix.length)
      const document = await this.#read(label)
      if (document === undefined) continue
      const publicKey = base64urlDecode(document.publicKey)
      if (publicKey === undefined) throw keyFileError(path, '"publicKey" is not base64url')
      entries.push({ label, algorithm: document.algorithm, publicKey })
    }
    return entries
  }

  async remove(label: string): Promise<boolean> {
    this.#check(label)
    const { store } = this.#options
    if ((await store.get(pathOf(label))) === undefined) return false
    await store.delete(pathOf(label))
    this.#open.get(label)?.[Symbol.dispose]()
    this.#open.delete(label)
    return true
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isClosed = true
    for (const key of this.#open.values()) key[Symbol.dispose]()
    this.#open.clear()
  }

  #keep(label: string, key: MemoryKey): SigningKey {
    if (this.#isClosed) {
      key[Symbol.dispose]()
      this.#checkOpen()
    }
    this.#open.get(label)?.[Symbol.dispose]()
    this.#open.set(label, key)
    return key
  }

  #seal(label: string, key: MemoryKey): SigningKeyDocument {
    const { passphrase, random } = this.#options
    const { algorithm } = key
    const about = { label, algorithm, publicKey: base64urlEncode(key.publicKey) }
    const secret = key.exportPkcs8()
    const sealed = sealSecret(secret, {
      passphrase,
      random,
      associatedData: signingKeyBinding(about),
    })
    wipe(secret)
    return { format: formatName, version: 1, ...about, ...sealed }
  }

  async #read(label: string): Promise<SigningKeyDocument | undefined> {
    const path = pathOf(label)
    const document = await readKeyDocument(this.#options.store, path, formatName)
    if (document === undefined) return undefined
    if (!isSigningKeyDocument(document)) throw keyFileError(path, 'a field is missing')
    if (document.label !== label) throw keyFileError(path, `it is the key "${document.label}"`)
    return document
  }

  #check(label: string): void {
    this.#checkOpen()
    checkKeyLabel(label)
  }

  #checkOpen(): void {
    if (!this.#isClosed) return
    const message = 'the key provider was closed; open it again'
    throw new IdentityError('IDENTITY_KEY', message, { kind: 'usage' })
  }
}

function keyOf(secret: Uint8Array, path: string): MemoryKey {
  try {
    return MemoryKey.fromPkcs8(secret)
  } catch {
    // The cause is left out, because a parser's message about a secret must not get into a log.
    throw keyFileError(path, 'its secret is not a valid key')
  }
}

function pathOf(label: string): string {
  return `${folder}${label}${suffix}`
}

function keyExists(label: string): IdentityError {
  const message = `a key "${label}" exists already; open it, remove it, or choose another label`
  return new IdentityError('IDENTITY_KEY_EXISTS', message, { kind: 'usage' })
}

export type Described = Pick<SigningKeyDocument, 'label' | 'algorithm' | 'publicKey'>

/** None of the three can contain a line break. */
export function signingKeyBinding({ label, algorithm, publicKey }: Described): Uint8Array {
  return utf8Encode([formatName, label, algorithm, publicKey].join('\n'))
}

function isSigningKeyDocument(
  document: KeyDocument & Readonly<Record<string, unknown>>,
): document is SigningKeyDocument & Readonly<Record<string, unknown>> {
  return (
    typeof document.label === 'string' &&
    typeof document.publicKey === 'string' &&
    keyAlgorithms.some((algorithm) => algorithm === document.algorithm)
  )
}
