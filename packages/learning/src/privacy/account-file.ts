// What a worker has spent of its privacy budget, as it is kept between two runs:
// `{ "version": 1, "uses": [ … ] }` in JSON, with the uses of its ledger.

import { type Store, utf8Decode, utf8Encode } from '@myelin/base'
import { LearningError } from '../errors.ts'
import type { PrivacyUse } from './ledger.ts'

const version = 1
const accountKey = 'privacy-account.json'
const gaussianFields = ['rate', 'noise', 'steps']
const skellamFields = ['scale', 'values', 'noise', 'steps']

export async function saveUses(store: Store, uses: readonly PrivacyUse[]): Promise<void> {
  await store.put(accountKey, utf8Encode(JSON.stringify({ version, uses })))
}

/** Throws `LEARNING_OPTION_INVALID` for a damaged account, since an empty one would give the whole budget again. */
export async function loadUses(store: Store): Promise<readonly PrivacyUse[]> {
  const bytes = await store.get(accountKey)
  const uses = bytes === undefined ? [] : decodeUses(bytes)
  if (uses !== undefined) return uses
  const mend = 'restore it, or delete it to begin with the whole budget again'
  throw new LearningError(
    'LEARNING_OPTION_INVALID',
    `${accountKey} of this worker is damaged; ${mend}`,
  )
}

function decodeUses(bytes: Uint8Array): readonly PrivacyUse[] | undefined {
  try {
    const account = JSON.parse(utf8Decode(bytes) ?? '')
    return account.version === version && account.uses.every(isUse) ? account.uses : undefined
  } catch {
    return undefined
  }
}

function isUse(use: Readonly<Record<string, unknown>>): boolean {
  const fields = 'scale' in use ? skellamFields : gaussianFields
  const arePositive = fields.every((name) => typeof use[name] === 'number' && use[name] > 0)
  return arePositive && !(Number(use.rate) > 1)
}
