// Members of a vault in memory that edit a text.

import { AgentKeys } from '@myelin/identity'
import type { Vault, VaultRule } from '@myelin/vault'
import { type DocumentVault, openDocument, type VaultDocument } from '@myelin/vault/documents'
import { Copies, meet } from '../copies.ts'

export const textOf = ({ doc }: VaultDocument) => doc.getText('text').toString()

export async function write(document: VaultDocument, text: string, at?: number): Promise<void> {
  const shared = document.doc.getText('text')
  shared.insert(at ?? shared.length, text)
  await document.save()
}

/** What a program gets that opens the document anew. */
export async function storedText(vault: DocumentVault, name = 'plan'): Promise<string> {
  await using document = await openDocument(vault, name, { onError() {} })
  return textOf(document)
}

/** Alice is the founder, and the rule is that of Carol. */
export async function editors(rule: VaultRule = { may: ['read', 'write'] }) {
  const copies = new Copies()
  const alice = copies.open()
  const join = async (rule: VaultRule) => {
    const keys = AgentKeys.generate(copies.random)
    await alice.permit(keys.agent, [rule])
    return [copies.open({ keys }), keys.agent] as const
  }
  const [[bob], [carol, carolId]] = [await join({ may: ['read', 'write'] }), await join(rule)]
  const sync = () => {
    for (const other of [bob, carol, bob]) meet(alice, other)
  }
  const clean = async (vault: Vault) => {
    copies.clock.nowMs += 1000
    await vault.clean(0)
  }
  sync()
  return { copies, alice, bob, carol, carolId, join, sync, clean }
}

/** A vault whose writes fail once `allowed.writes` are used up. */
export function failing(vault: Vault, allowed: { writes: number }): DocumentVault {
  const guarded = async <Result>(write: () => Promise<Result>) => {
    if (allowed.writes-- <= 0) throw new Error('the disk is full')
    return await write()
  }
  return {
    get: (key) => vault.get(key),
    keys: (prefix) => vault.keys(prefix),
    changes: (options) => vault.changes(options),
    set: (key, value) => guarded(() => vault.set(key, value)),
    transaction: (change) => guarded(() => vault.transaction(change)),
  }
}
