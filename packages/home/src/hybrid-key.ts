// The ML-DSA-65 key that signs the records of an agent together with its identity key.

import type { Random, Store } from '@myelin/base'
import { fileKeys, type SigningKey } from '@myelin/identity'

const label = 'hybrid-records'
/** How the names of its documents in a home begin. */
export const hybridKeyPrefix = `keys/${label}`

interface HybridKeyLocation {
  readonly store: Store
  readonly passphrase: string | undefined
  readonly random: Random
}

/**
 * Creates the key if it is wanted. One that exists is used in any case, because peers that know it
 * refuse records without it.
 */
export async function openHybridKey(
  location: HybridKeyLocation,
  isWanted = false,
): Promise<SigningKey | undefined> {
  const provider = fileKeys(location)
  const kept = await provider.open(label)
  return kept ?? (isWanted ? await provider.generate(label, 'ml-dsa-65') : undefined)
}
