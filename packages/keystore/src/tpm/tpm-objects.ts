// Objects that one TPM has wrapped. Their private part is encrypted with a key that never leaves
// the TPM, so they can be in an ordinary file. The parent is derived from the TPM's owner seed each
// time, and is the same until the TPM is cleared.
//
// None of them has a password. So the parent and all objects below are exempt from the lockout that
// follows wrong passwords of other programs (Part 1, §19.8). Objects in files of version 1 have a
// parent that is not exempt.

import { createHash } from 'node:crypto'
import { base64urlDecode, base64urlEncode, type Store, utf8Decode, utf8Encode } from '@myelin/base'
import { KeystoreError, keyExists } from '../errors.ts'
import type { TpmTools } from './tpm-tools.ts'

export type TpmObjectKind = 'attestation' | 'secret' | 'signing'

/** The version of the file, which determines the parent of the object. */
type Version = 1 | 2

export interface TpmObject {
  readonly version: Version
  readonly label: string
  /** In the form of `tpm2 create -G`. */
  readonly algorithm: string
  /** TPM2B_PUBLIC and TPM2B_PRIVATE. */
  readonly publicArea: Uint8Array
  readonly privateArea: Uint8Array
  /** The SPKI in DER; empty for a secret. */
  readonly publicKey: Uint8Array
}

type Wrapped = Pick<TpmObject, 'version' | 'publicArea' | 'privateArea'>

export interface CreateOptions {
  readonly kind: TpmObjectKind
  readonly label: string
  readonly algorithm: string
  /** Arguments of `tpm2 create`. */
  readonly args: readonly string[]
  readonly input?: Uint8Array
}

const formatName = 'myelin-tpm-object'

/** Other attributes would result in another key, so do not change these. */
const parents: Readonly<Record<Version, readonly string[]>> = {
  1: [],
  2: ['-a', 'fixedtpm|fixedparent|sensitivedataorigin|userwithauth|restricted|decrypt|noda'],
}

export class TpmObjects {
  readonly #tools: TpmTools
  readonly #store: Store
  /** Contexts that the tools have saved. They are valid until the TPM is reset. */
  readonly #loaded = new Map<string, string>()
  readonly #parents = new Set<Version>()

  constructor(tools: TpmTools, store: Store) {
    this.#tools = tools
    this.#store = store
  }

  /** Creates and stores an object. Throws `IDENTITY_KEY_EXISTS`. */
  create({ kind, label, algorithm, args, input }: CreateOptions): Promise<TpmObject> {
    return this.#tools.exclusive(async () => {
      const path = pathOf(kind, label)
      if ((await this.#store.get(path)) !== undefined) throw keyExists(label)
      const [publicPath, privatePath] = ['new.pub', 'new.priv'].map((name) =>
        this.#tools.path(name),
      )
      const files = ['-u', publicPath as string, '-r', privatePath as string]
      await this.#withFreshContexts(async () => {
        const parent = await this.#parent(2)
        await this.#tools.run(['create', '-Q', '-C', parent, ...args, ...files], input)
      })
      const areas = {
        publicArea: await this.#tools.read('new.pub'),
        privateArea: await this.#tools.read('new.priv'),
      }
      const bare = { version: 2, label, algorithm, ...areas, publicKey: new Uint8Array(0) } as const
      const object = kind === 'secret' ? bare : { ...bare, publicKey: await this.#publicKey(bare) }
      if (!(await this.#create(path, encode(kind, object)))) throw keyExists(label)
      return object
    })
  }

  /** Returns false if another process has created one in the meantime. */
  async #create(path: string, bytes: Uint8Array): Promise<boolean> {
    if (this.#store.create !== undefined) return await this.#store.create(path, bytes)
    await this.#store.put(path, bytes)
    return true
  }

  async get(kind: TpmObjectKind, label: string): Promise<TpmObject | undefined> {
    const path = pathOf(kind, label)
    const bytes = await this.#store.get(path)
    return bytes === undefined ? undefined : decode(kind, label, bytes)
  }

  async list(kind: TpmObjectKind): Promise<readonly TpmObject[]> {
    const prefix = `tpm/${kind}/`
    const objects: TpmObject[] = []
    for (const path of await this.#store.list(prefix)) {
      const object = await this.get(kind, path.slice(prefix.length, -'.json'.length))
      if (object !== undefined) objects.push(object)
    }
    return objects
  }

  async remove(kind: TpmObjectKind, label: string): Promise<boolean> {
    const path = pathOf(kind, label)
    if ((await this.#store.get(path)) === undefined) return false
    await this.#store.delete(path)
    return true
  }

  /**
   * Runs a task with the path of the loaded object's context, and once more if the TPM was reset in
   * the meantime.
   */
  use<Result>(object: TpmObject, task: (context: string) => Promise<Result>): Promise<Result> {
    return this.#tools.exclusive(() =>
      this.#withFreshContexts(async () => await task(await this.#load(object))),
    )
  }

  async #withFreshContexts<Result>(task: () => Promise<Result>): Promise<Result> {
    const hadContexts = this.#parents.size > 0
    try {
      return await task()
    } catch (error) {
      this.#loaded.clear()
      this.#parents.clear()
      const isRefusal = error instanceof KeystoreError && error.code === 'KEYSTORE_REFUSED'
      if (!hadContexts || !isRefusal) throw error
      return await task()
    }
  }

  async #parent(version: Version): Promise<string> {
    const path = this.#tools.path(`parent-${version}.ctx`)
    if (this.#parents.has(version)) return path
    const args = ['-C', 'o', '-G', 'ecc', ...parents[version], '-c', path]
    await this.#tools.run(['createprimary', '-Q', ...args])
    this.#parents.add(version)
    return path
  }

  async #load(object: Wrapped): Promise<string> {
    const { version, publicArea, privateArea } = object
    const name = createHash('sha256').update(publicArea).update(privateArea).digest('hex')
    const known = this.#loaded.get(name)
    if (known !== undefined) return known
    const parent = await this.#parent(version)
    const context = this.#tools.path(`${name}.ctx`)
    const files = [
      '-u',
      await this.#tools.write('load.pub', publicArea),
      '-r',
      await this.#tools.write('load.priv', privateArea),
    ]
    await this.#tools.run(['load', '-Q', '-C', parent, ...files, '-c', context])
    this.#loaded.set(name, context)
    return context
  }

  async #publicKey(object: Wrapped): Promise<Uint8Array> {
    const context = await this.#load(object)
    const path = this.#tools.path('spki.der')
    await this.#tools.run(['readpublic', '-Q', '-c', context, '-f', 'der', '-o', path])
    return await this.#tools.read('spki.der')
  }
}

function pathOf(kind: TpmObjectKind, label: string): string {
  return `tpm/${kind}/${label}.json`
}

function encode(kind: TpmObjectKind, object: TpmObject): Uint8Array {
  const { version, label, algorithm, publicArea, privateArea, publicKey } = object
  const document = {
    format: formatName,
    version,
    kind,
    label,
    algorithm,
    publicKey: base64urlEncode(publicKey),
    public: base64urlEncode(publicArea),
    private: base64urlEncode(privateArea),
  }
  return utf8Encode(`${JSON.stringify(document, null, 2)}\n`)
}

function decode(kind: TpmObjectKind, label: string, bytes: Uint8Array): TpmObject {
  const file = parse(bytes)
  const [publicKey, publicArea, privateArea] = [file.publicKey, file.public, file.private].map(
    (text) => (typeof text === 'string' ? base64urlDecode(text) : undefined),
  )
  const { version } = file
  const isOurs = file.format === formatName && file.kind === kind
  if (
    !isOurs ||
    (version !== 1 && version !== 2) ||
    file.label !== label ||
    typeof file.algorithm !== 'string' ||
    publicKey === undefined ||
    publicArea === undefined ||
    privateArea === undefined
  ) {
    const message = `${pathOf(kind, label)} has the wrong content; restore it or create a new key`
    throw new KeystoreError('KEYSTORE_ANSWER', message, { kind: 'usage' })
  }
  return { version, label, algorithm: file.algorithm, publicKey, publicArea, privateArea }
}

function parse(bytes: Uint8Array): Readonly<Record<string, unknown>> {
  try {
    return { ...(JSON.parse(utf8Decode(bytes) ?? '') as object) }
  } catch {
    return {}
  }
}
