// A vault under the crash test: every change that was confirmed is there, and none has its effect twice.

import { join, resolve } from 'node:path'
import { systemClock, systemRandom } from '@myelin/base/system'
import { AgentKeys } from '@myelin/identity'
import { SeededRandom } from '@myelin/testkit'
import { DataKeys, Vault } from '@myelin/vault'
import { VaultDatabase } from '../../../features/vault/src/feature/vault-database.ts'
import type { CrashSubject } from './subject.ts'

/** The key of an entry that was confirmed, together with one more at `count`. */
export type VaultAnswer = string

export function openVault(folder: string): Vault {
  const random = new SeededRandom('vault')
  const { agent, publicKey, sign } = signerOf(AgentKeys.generate(random))
  return new Vault({
    id: random.fill(new Uint8Array(16)),
    founder: agent,
    store: VaultDatabase.open(join(folder, 'vault.sqlite')),
    keys: new DataKeys([[1, random.fill(new Uint8Array(32))]]),
    signer: { agent, publicKey, sign },
    clock: systemClock,
    random: systemRandom,
    keepKeys: () => {},
  })
}

export const vaultSubject: CrashSubject = {
  name: 'vault',
  worker: resolve(import.meta.dirname, 'vault-worker.ts'),
  judge: async (folder, answers, isThorough) => {
    await using vault = openVault(folder)
    const there = new Set(vault.keys('entry/'))
    const lost = (answers as readonly VaultAnswer[]).filter((key) => !there.has(key))
    const faults = lost.map((key) => `${key} is gone`)
    const count = vault.get('count') ?? 0
    if (count !== there.size) faults.push(`${there.size} entries were counted as ${count}`)
    // This verifies every signature since the first round.
    if (!isThorough) return faults
    const { damaged, areEntriesWhole } = await vault.check()
    if (damaged.length > 0 || !areEntriesWhole) faults.push('the copy is damaged')
    return faults
  },
}

function signerOf(keys: AgentKeys) {
  const { agent, publicKey } = keys
  return { agent, publicKey, sign: (bytes: Uint8Array) => keys.sign(bytes) }
}
