// The pages of the index of keys. They are encrypted with the newest data key, so the file shows no
// more of the names than how long they are together.
//
// page = epoch(u32) · salt(16) · AES-256-GCM over JSON, with the number of the page as associated data

import { ByteReader, ByteWriter, type Random, utf8Decode, utf8Encode } from '@myelin/base'
import { aes256Gcm } from '@myelin/crypto'
import { saltBytes } from '../batches/batch.ts'
import type { DataKeys } from '../batches/data-keys.ts'
import { VaultError } from '../errors.ts'
import type { VaultStore } from '../ports.ts'

export interface KeyPagesParts {
  readonly store: VaultStore
  readonly keys: DataKeys
  readonly random: Random
}

/** Each page has a key of its own. Batches, whose keys are derived alike, use other nonces. */
const nonce = new Uint8Array(12).fill(1)

/** Throws `VAULT_STORE` if the page is missing or was changed. */
export function openPage({ store, keys }: KeyPagesParts, number: number): unknown {
  const reader = new ByteReader(store.keyPage(number) ?? new Uint8Array(0))
  const [epoch, salt, sealed] = [reader.u32(), reader.take(saltBytes), reader.rest()]
  const key = reader.isValid ? keys.batchKey(epoch, salt) : undefined
  const plain = key && aes256Gcm.open(key, nonce, sealed, sealedWith(number))
  if (plain === undefined) throw new VaultError('VAULT_STORE', 'the index of keys is damaged')
  return JSON.parse(utf8Decode(plain) as string)
}

export function sealPage(
  { keys, random }: KeyPagesParts,
  number: number,
  page: unknown,
): Uint8Array {
  const salt = random.fill(new Uint8Array(saltBytes))
  const key = keys.batchKey(keys.epoch, salt) as Uint8Array
  const sealed = aes256Gcm.seal(key, nonce, utf8Encode(JSON.stringify(page)), sealedWith(number))
  return new ByteWriter(4 + saltBytes + sealed.length)
    .u32(keys.epoch)
    .put(salt)
    .put(sealed)
    .finish()
}

function sealedWith(number: number): Uint8Array {
  return utf8Encode(`myelin vault key page ${number}`)
}
