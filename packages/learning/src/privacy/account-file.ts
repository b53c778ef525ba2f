// What has been spent of a privacy budget, as it is kept between two runs: a JSON object with a `version`, and with
// the SHA-256 of all other fields as `hash`. A damaged account is never taken for an empty one, which would give the
// whole budget again.

import { hexEncode, type Store, utf8Decode, utf8Encode } from '@myelin/base'
import { sha256 } from '@myelin/crypto'
import { LearningError } from '../errors.ts'

/** The fields of a stored account, which nobody has checked yet. */
export type AccountFields = Readonly<Record<string, unknown>>

/** Where an account is, and how it is read. */
export interface AccountFormat<Account> {
  readonly key: string
  /** What a user can do about a damaged account. */
  readonly mend: string
  /** Returns undefined for a damaged account. `isWhole` says whether the hash is right. */
  read(fields: AccountFields, isWhole: boolean): Account | undefined
}

export async function saveAccount(store: Store, key: string, fields: AccountFields): Promise<void> {
  await store.put(key, utf8Encode(JSON.stringify({ ...fields, hash: hashOf(fields) })))
}

/** Resolves to undefined if there is no account. Throws `LEARNING_OPTION_INVALID` for a damaged one. */
export async function loadAccount<Account>(
  store: Store,
  format: AccountFormat<Account>,
): Promise<Account | undefined> {
  const bytes = await store.get(format.key)
  if (bytes === undefined) return undefined
  const account = decodeAccount(bytes, format)
  if (account !== undefined) return account
  const message = `the privacy account ${format.key} is damaged; ${format.mend}`
  throw new LearningError('LEARNING_OPTION_INVALID', message)
}

function decodeAccount<Account>(
  bytes: Uint8Array,
  format: AccountFormat<Account>,
): Account | undefined {
  try {
    const { hash, ...fields } = JSON.parse(utf8Decode(bytes) ?? '')
    const isWhole = hash === hashOf(fields)
    return isWhole || hash === undefined ? format.read(fields, isWhole) : undefined
  } catch {
    return undefined
  }
}

function hashOf(fields: AccountFields): string {
  return hexEncode(sha256(utf8Encode(JSON.stringify(fields))))
}
