// What has been spent of a privacy budget, as it is kept between two runs: a JSON object with a `version`, and with
// the SHA-256 of all other fields as `hash`. A damaged account is never taken for an empty one, which would give the
// whole budget again.

import { hexEncode, type Store, utf8Decode, utf8Encode } from '@myelin/base'
import { sha256 } from '@myelin/crypto'
import { LearningError } from '../errors.ts'

/** That of a worker, that of predictions, and that of a coordinator, whose name has the digest of its plan. */
export const accountPattern: RegExp =
  /^(?:privacy-account|prediction-account|swarm-account-[^/]+)\.json$/

/** In a restored folder, it stands for all accounts that were begun after the backup. */
export const laterAccountsKey = 'later-accounts.json'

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

/** An account, and the least ε that its owner has stated for it after a restore. */
export interface LoadedAccount<Account> {
  /** Undefined if the backup had none. */
  readonly account: Account | undefined
  readonly epsilonMin: number
}

/**
 * Resolves to undefined if there is no account. Throws `LEARNING_OPTION_INVALID` for a damaged one, and for one that
 * was restored (restored-account.ts).
 */
export async function loadAccount<Account>(
  store: Store,
  format: AccountFormat<Account>,
): Promise<LoadedAccount<Account> | undefined> {
  const own = await store.get(format.key)
  const bytes = own ?? (await store.get(laterAccountsKey))
  if (bytes === undefined) return undefined
  const refusal = (why: string) =>
    new LearningError('LEARNING_OPTION_INVALID', `the privacy account ${format.key} ${why}`)
  const found = decodeAccount(bytes, (fields, isWhole) => {
    const account = own && format.read(fields, isWhole)
    return (own ? account : isWhole) ? { account, restored: fields.restored ?? 0 } : undefined
  })
  if (own && found === undefined) throw refusal(`is damaged; ${format.mend}`)
  if (typeof found?.restored === 'number')
    return { account: found.account, epsilonMin: found.restored }
  throw refusal(
    `${own ? 'was restored' : 'may have been lost in a restore'}, and counts as used up; state the total with "myelin learn spent EPSILON --home DIR"`,
  )
}

/** Resolves to undefined for an account that is missing, or whose hash is wrong. Only version 1 of a worker has none. */
export async function readFields(store: Store, key: string): Promise<AccountFields | undefined> {
  const bytes = await store.get(key)
  return bytes && fieldsOf(bytes)
}

export function fieldsOf(bytes: Uint8Array): AccountFields | undefined {
  return decodeAccount(bytes, (fields, isWhole) =>
    isWhole || (fields.version === 1 && 'uses' in fields) ? fields : undefined,
  )
}

function decodeAccount<Account>(
  bytes: Uint8Array,
  read: AccountFormat<Account>['read'],
): Account | undefined {
  try {
    const { hash, ...fields } = JSON.parse(utf8Decode(bytes) ?? '')
    const isWhole = hash === hashOf(fields)
    return isWhole || hash === undefined ? read(fields, isWhole) : undefined
  } catch {
    return undefined
  }
}

function hashOf(fields: AccountFields): string {
  return hexEncode(sha256(utf8Encode(JSON.stringify(fields))))
}
