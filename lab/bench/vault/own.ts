// Vaults on disk for the bench "vault", without an agent around them.

import { statSync } from 'node:fs'
import { join } from 'node:path'
import { systemClock, systemRandom } from '@myelin/base/system'
import { type AgentId, AgentKeys } from '@myelin/identity'
import { batchOf, DataKeys, Vault, type VaultStore } from '@myelin/vault'
import { VaultDatabase } from '../../../features/vault/src/feature/vault-database.ts'
import { temporaryFolder } from '../peers/temporary.ts'

const random = (bytes: number) => systemRandom.fill(new Uint8Array(bytes))
const batchesPulled = 10_000

export interface Writes {
  readonly count: number
  readonly keys: number
  readonly each: number
  readonly inFlight: number
}

export interface Copy {
  readonly vault: Vault
  readonly store: VaultStore
  readonly keys: DataKeys
  readonly self: AgentId
}

/** One vault, of which several agents have copies. */
export class Copies {
  readonly #id = random(16)
  readonly #key = random(32)
  readonly #folder = temporaryFolder()
  readonly #founder = AgentKeys.generate(systemRandom)
  #count = 0

  get founder(): AgentKeys {
    return this.#founder
  }

  newPath(): string {
    this.#count += 1
    return join(this.#folder, `${this.#count}.sqlite`)
  }

  open(path: string, keys: AgentKeys = this.#founder): Copy {
    const store = VaultDatabase.open(path)
    const { agent, publicKey } = keys
    const dataKeys = new DataKeys([[1, this.#key]])
    const vault = new Vault({
      id: this.#id,
      founder: this.#founder.agent,
      store,
      clock: systemClock,
      keys: dataKeys,
      signer: { agent, publicKey, sign: (bytes) => keys.sign(bytes) },
      random: systemRandom,
      keepKeys: () => {},
    })
    return { vault, store, keys: dataKeys, self: agent }
  }
}

export const keyOf = (number: number) => `key/${String(number).padStart(8, '0')}`
export const wordOf = (number: number) => `value ${String(number).padStart(15, '0')}`

/**
 * Writes `count` values to `keys` keys, in transactions of `each`, of which `inFlight` wait for the disk
 * together. Resolves when all of them are there.
 */
export async function fill(vault: Vault, { count, keys, each, inFlight }: Writes): Promise<void> {
  let running: Promise<number>[] = []
  for (let from = 0; from < count; from += each) {
    const written = vault.transaction((transaction) => {
      for (let i = from; i < from + each; i += 1) transaction.set(keyOf(i % keys), wordOf(i))
    })
    running.push(written)
    if (running.length < inFlight) continue
    await Promise.all(running)
    running = []
  }
  await Promise.all(running)
}

/** Gives one copy what it lacks of another, without checking signatures. */
export function pull(to: Copy, from: Vault): void {
  const heads = to.vault.replica.logs.heads()
  for (const batch of from.replica.lackedBy(heads, { limit: batchesPulled })) {
    const { head: headBytes, signature, content } = batch
    const decoded = batchOf({ headBytes, signature, content })
    if (!decoded.ok) throw new Error(decoded.fault)
    to.store.write(() => to.vault.replica.take(decoded.value))
  }
}

export function bytesOf(path: string): number {
  return statSync(path).size
}
