// The key file: an agent's two secrets in one JSON document, either plain or encrypted with a
// passphrase (sealed-secret.ts). The agent id is the associated data. The store writes the file
// atomically with mode 0600.

import { concatBytes, type Random, type Store, utf8Encode } from '@myelin/base'
import { checkOptions, is, type OptionRules } from '@myelin/base/options'
import { Ed25519KeyPair, isFipsMode, isP256Static, wipe } from '@myelin/crypto'
import { AgentKeys, staticKeyKind } from './agent-key.ts'
import { IdentityError } from './errors.ts'
import {
  type KeyDocument,
  keyFileError,
  readKeyDocument,
  unsealDocument,
  type WriteKeyOptions,
  writeKeyDocument,
} from './keys/key-document.ts'
import { sealSecret } from './keys/sealed-secret.ts'

const formatName = 'myelin-agent-key'
const seedBytes = 32

interface AgentKeyDocument extends KeyDocument {
  readonly agent: string
  /** The static key is one of P-256. */
  readonly isFips?: true
}

/** Where the key file is, and how it is protected. */
export interface KeyFileOptions {
  readonly store: Store
  /** The name of the file within the store. */
  readonly path?: string
  /** Without a passphrase, everyone who can read the file can use the keys. */
  readonly passphrase?: string | undefined
  readonly random: Random
}

const defaultPath = 'agent.key'

const keyFileRules: OptionRules<KeyFileOptions> = {
  store: is.object,
  path: is.text,
  passphrase: is.text,
  random: is.object,
}

/**
 * Writes the keys. An existing file is replaced atomically. With `isNew` it is kept, and this
 * throws `IDENTITY_KEY_EXISTS`.
 */
export async function saveAgentKeys(
  keys: AgentKeys,
  options: KeyFileOptions & WriteKeyOptions,
): Promise<void> {
  checkOptions('saveAgentKeys', options, { ...keyFileRules, isNew: is.flag })
  const { store, path = defaultPath, passphrase, random, isNew } = options
  const { seed, staticSecret } = keys.exportSecrets()
  const secrets = concatBytes(seed, staticSecret)
  try {
    const { agent } = keys
    const sealed = sealSecret(secrets, { passphrase, random, associatedData: utf8Encode(agent) })
    const mode = isP256Static(keys.staticKey.publicKey) ? ({ isFips: true } as const) : {}
    const document: AgentKeyDocument = { format: formatName, version: 1, agent, ...mode, ...sealed }
    await writeKeyDocument(store, path, document, { isNew })
  } finally {
    wipe(seed)
    wipe(staticSecret)
    wipe(secrets)
  }
}

/**
 * Reads the keys. Resolves with undefined if there is no file. Throws `IDENTITY_KEY_FILE` or
 * `IDENTITY_PASSPHRASE`.
 */
export async function loadAgentKeys(options: KeyFileOptions): Promise<AgentKeys | undefined> {
  checkOptions('loadAgentKeys', options, keyFileRules)
  const { store, path = defaultPath, passphrase } = options
  const file = await readKeyDocument(store, path, formatName)
  if (file === undefined) return undefined
  const { agent } = file
  if (typeof agent !== 'string') throw keyFileError(path, 'it does not name an agent')
  requireSameMode(file.isFips === true, path)
  const secrets = unsealDocument(file, { path, passphrase, associatedData: utf8Encode(agent) })
  try {
    if (secrets.length !== 2 * seedBytes) throw keyFileError(path, '"secrets" has the wrong length')
    const signing = Ed25519KeyPair.fromSeed(secrets.slice(0, seedBytes))
    const keys = new AgentKeys(signing, staticKeyKind().fromSecret(secrets.slice(seedBytes)))
    if (keys.agent !== agent) throw keyFileError(path, 'its agent id does not belong to its key')
    return keys
  } finally {
    wipe(secrets)
  }
}

function requireSameMode(isFips: boolean, path: string): void {
  if (isFips === isFipsMode()) return
  const message = isFips
    ? `${path} belongs to an agent in FIPS mode; start Node.js with its FIPS provider, as docs/guides/access/fips.md shows`
    : `${path} holds an X25519 key, which FIPS mode does not have; create another agent with "myelin init --fips"`
  throw new IdentityError('IDENTITY_KEY_FILE', message, { kind: 'usage' })
}
