// Encrypts a key file that was written without a passphrase, whatever its format.

import { type Random, type Store, utf8Decode, utf8Encode } from '@myelin/base'
import { wipe } from '@myelin/crypto'
import { type Described, signingKeyBinding } from './file-keys.ts'
import { type KeyDocument, unsealDocument, writeKeyDocument } from './key-document.ts'
import { isSealedSecret, sealSecret } from './sealed-secret.ts'

type Fields = KeyDocument & Readonly<Record<string, unknown>>

/** What each format binds to its secret. `name` is the path of the file in its own home. */
const associatedDataOf: Readonly<Record<string, (fields: Fields, name: string) => Uint8Array>> = {
  'myelin-agent-key': ({ agent }) => utf8Encode(String(agent)),
  'myelin-static-key': ({ agent }) => utf8Encode(String(agent)),
  'myelin-home-key': (_fields, name) => utf8Encode(name),
  'myelin-signing-key': (fields) => signingKeyBinding(fields as Fields & Described),
}

/** A key file that the passphrase alone protects, or nothing does. */
export interface StoredKey {
  readonly isEncrypted: boolean
  /** Throws `IDENTITY_PASSPHRASE` if the file is encrypted with another passphrase. */
  check(passphrase: string): void
  /** Replaces the file atomically. */
  encrypt(passphrase: string, random: Random): Promise<void>
}

/** Returns undefined for any other file. `name` is its path in the home that it belongs to. */
export async function readStoredKey(
  store: Store,
  path: string,
  name: string = path,
): Promise<StoredKey | undefined> {
  const fields = parse(await store.get(path))
  if (fields === undefined || fields.isSealedByHome === true || fields.providerSalt)
    return undefined
  const associatedData = associatedDataOf[fields.format]?.(fields, name)
  if (associatedData === undefined) return undefined
  const open = (passphrase: string) => unsealDocument(fields, { path, passphrase, associatedData })
  return {
    isEncrypted: (fields.argon2id ?? fields.pbkdf2) !== undefined,
    check: (passphrase) => wipe(open(passphrase)),
    encrypt: async (passphrase, random) => {
      const secret = open(passphrase)
      const sealed = sealSecret(secret, { passphrase, random, associatedData })
      wipe(secret)
      await writeKeyDocument(store, path, { ...fields, ...sealed })
    },
  }
}

function parse(bytes: Uint8Array | undefined): Fields | undefined {
  try {
    const fields = Object(JSON.parse((bytes && utf8Decode(bytes)) ?? ''))
    const isKnown = fields.version === 1 && Object.hasOwn(associatedDataOf, fields.format)
    return isKnown && isSealedSecret(fields) ? (fields as Fields) : undefined
  } catch {
    return undefined
  }
}
