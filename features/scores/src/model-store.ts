// What an owner keeps. The weights and their salt are encrypted with a key of the home. The allowances are apart, because a backup
// must not bring spent ones back.

import { concatBytes, type Random, type Store, utf8Decode, utf8Encode } from '@myelin/base'
import { xchacha20Poly1305 as cipher } from '@myelin/crypto'
import { openHomeKey } from '@myelin/identity'
import { checks, type Schema } from '@myelin/wire'
import { encodeJson, type Offer, readJson } from './calls.ts'
import { scoreError } from './errors.ts'
import { challengersMax } from './limits.ts'
import { allowancesName, keyName, modelName } from './names.ts'
import type { Secret } from './proving/tasks.ts'

export interface StorePlace {
  readonly store: Store
  readonly passphrase: string | undefined
  readonly random: Random
}

export interface CommittedModel extends Secret, Pick<Offer, 'model' | 'schema'> {
  readonly commitment: string
}

/** The proofs that are left, by agent id. */
export type Allowances = ReadonlyMap<string, number>

const format = utf8Encode('myelin score model 1')
const allowancesForm: Schema<{ commitment: string; proofs: Record<string, number> }> = {
  commitment: checks.text(64),
  proofs: checks.mapOf(checks.count, challengersMax, 64),
}

export async function saveModel(place: StorePlace, model: CommittedModel): Promise<void> {
  const key = await openHomeKey({ ...place, path: keyName })
  const nonce = place.random.fill(new Uint8Array(cipher.nonceBytes))
  const sealed = cipher.seal(key, nonce, encodeJson(model), format)
  key.fill(0)
  await place.store.put(modelName, concatBytes(nonce, sealed))
}

export async function readModel(place: StorePlace): Promise<CommittedModel | undefined> {
  const bytes = await place.store.get(modelName)
  if (bytes === undefined) return undefined
  const key = await openHomeKey({ ...place, path: keyName })
  const [nonce, sealed] = [bytes.subarray(0, cipher.nonceBytes), bytes.subarray(cipher.nonceBytes)]
  const opened = sealed.length > 0 ? cipher.open(key, nonce, sealed, format) : undefined
  key.fill(0)
  if (opened !== undefined) return JSON.parse(utf8Decode(opened) as string)
  throw scoreError(
    'SCORE_STORE',
    `${modelName} or ${keyName} in the home is damaged; restore both from a backup, or delete ${modelName} and commit again`,
  )
}

export function saveAllowances(store: Store, commitment: string, all: Allowances): Promise<void> {
  return store.put(allowancesName, encodeJson({ commitment, proofs: Object.fromEntries(all) }))
}

/** Those of another model, and a file that cannot be read, allow nothing. */
export async function readAllowances(
  store: Store,
  commitment: string | undefined,
): Promise<Allowances> {
  const read = readJson(await store.get(allowancesName), allowancesForm)
  return new Map(read && read.commitment === commitment ? Object.entries(read.proofs) : [])
}
