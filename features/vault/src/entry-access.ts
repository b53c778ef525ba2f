// What has to hold before a program reads or changes an entry, and the errors that say what is missing.

import type { Clock } from '@myelin/base'
import type { DataKeys } from './batches/data-keys.ts'
import { unreadable, VaultError } from './errors.ts'
import type { VaultSigner } from './ports.ts'
import type { Copy } from './replica/clean-plan.ts'
import type { PlacedChange } from './replica/entries.ts'
import { type Lacks, lackMend, lackTexts } from './replica/lacks.ts'
import { isEntryKey } from './transaction.ts'

export interface EntryAccessParts extends Copy {
  readonly keys: DataKeys
  readonly lacks: Lacks
  readonly signer: Pick<VaultSigner, 'agent'>
  readonly clock: Pick<Clock, 'wallMs'>
}

export interface EntryAccess {
  /** Throws if the vault is closed, or this agent cannot read it. */
  requireKeys(): void
  /** Throws if this agent may not change the entry. */
  requireRight(key: string): void
  /** The changes of which an entry consists. Throws if this copy cannot know them. */
  changesOf(key: string): readonly PlacedChange[]
}

export function entryAccess(parts: EntryAccessParts): EntryAccess {
  const { replica, store, permissions, keys, lacks, signer, clock } = parts

  function requireKeys(): void {
    const { isClosed, failure } = store
    if (isClosed === true)
      throw new VaultError(
        'VAULT_STORE',
        failure?.message ?? 'this vault is closed, with its agent or by "forget"',
      )
    if (keys.isEmpty) throw unreadable()
  }

  function requireRight(key: string): void {
    if (permissions.may(signer.agent, 'write', clock.wallMs(), key)) return
    const message = lacks.isAwaitingContent
      ? `cannot change "${key}": this copy of the vault ${lackTexts.content}, with the permissions; ${lackMend}`
      : `this agent may not change "${key}"; ${permissions.hasCoOwners ? 'an owner' : 'the founder'} of the vault can permit it`
    throw new VaultError('VAULT_FORBIDDEN', message)
  }

  function changesOf(key: string): readonly PlacedChange[] {
    requireKeys()
    if (!isEntryKey(key)) return []
    lacks.requireEntry(key)
    return replica.entries.wholeChangesOf(key)
  }

  return { requireKeys, requireRight, changesOf }
}
