// The vaults of an agent in a page or an app, in records. One agent has those open at a time.

import { describeError, hexEncode, utf8Decode, utf8Encode } from '@myelin/base'
import { type FeatureHost, registerBytes } from '@myelin/feature'
import { Vaults } from './agent-vaults.ts'
import { invitationType, keyName, parcelType, questionType } from './names.ts'
import { RecordedVaultStore, rowsOf, type VaultRecords } from './recorded-store.ts'
import { VaultCopy, type VaultCopyParts } from './vault-copy.ts'
import type { VaultFile } from './vault-file.ts'
import { type VaultFailure, vaultFault } from './vault-names.ts'
import type { VaultCopies } from './vault-place.ts'

/** By the id of each vault, the name that it holds. It is empty if another vault holds that. */
const namesPrefix = 'vault-names/'
const keyBytes = 32

const noRecords: VaultRecords = { read: async () => [], write: async () => {} }

/** Opens the vaults. Without records, they end with the agent. */
export async function openPageVaults(host: FeatureHost, records = noRecords): Promise<Vaults> {
  const { fabric, home, random } = host
  const hasAny = (await records.read(namesPrefix)).length > 0
  for (const type of [parcelType, invitationType, questionType]) registerBytes(fabric, type)
  const vaults = new Vaults(host, {
    hasAny: () => hasAny,
    openKey: async () => {
      const known = await home.store.get(keyName)
      const key = known ?? random.fill(new Uint8Array(keyBytes))
      if (known === undefined) await home.store.put(keyName, key)
      return key
    },
    copies: (parts) => new RecordedCopies(parts, records),
  })
  await vaults.resume()
  return vaults
}

class RecordedCopies implements VaultCopies {
  readonly copies = new Map<string, VaultCopy>()
  readonly failures = new Map<string, VaultFailure>()
  readonly #parts: VaultCopyParts
  readonly #records: VaultRecords

  constructor(parts: VaultCopyParts, records: VaultRecords) {
    this.#parts = parts
    this.#records = records
  }

  async refresh(): Promise<void> {
    for (const [key, bytes] of await this.#records.read(namesPrefix)) {
      const [id, name] = [key.slice(namesPrefix.length), utf8Decode(bytes)]
      if (this.copies.has(id) || this.failures.has(id)) continue
      try {
        const store = await RecordedVaultStore.open(this.#records, id)
        const file = this.#parts.files.read(store)
        if (file === undefined) throw vaultFault('its records are missing')
        this.#adopt(file, store, name !== '')
      } catch (error) {
        // The others can still be used.
        const reason = describeError(error)
        this.failures.set(id, { id, name, reason })
        this.#parts.logger.log('error', 'vault-unavailable', { vault: id, reason })
      }
    }
  }

  async add(file: VaultFile, holdsName: boolean): Promise<VaultCopy> {
    const id = hexEncode(file.id)
    const store = await RecordedVaultStore.open(this.#records, id)
    this.#parts.files.write(store, file)
    store.keepBeside(namesPrefix + id, utf8Encode(holdsName ? file.name : ''))
    await store.settled()
    return this.#adopt(file, store, holdsName)
  }

  lock(): undefined {}

  async giveName(copy: VaultCopy): Promise<void> {
    await this.#records.write(new Map([[namesPrefix + copy.id, utf8Encode(copy.name)]]))
    copy.holdsName = true
  }

  async remove(id: string): Promise<void> {
    const copy = this.copies.get(id)
    this.copies.delete(id)
    await copy?.[Symbol.asyncDispose]()
    const keys = [namesPrefix + id, ...(await this.#records.read(rowsOf(id))).map(([key]) => key)]
    await this.#records.write(new Map(keys.map((key) => [key, undefined])))
    this.failures.delete(id)
  }

  async close(): Promise<void> {
    for (const copy of this.copies.values()) await copy[Symbol.asyncDispose]()
  }

  #adopt(file: VaultFile, store: RecordedVaultStore, holdsName: boolean): VaultCopy {
    const copy = new VaultCopy(this.#parts, file, store)
    copy.holdsName = holdsName
    this.copies.set(copy.id, copy)
    return copy
  }
}
