// The record of a history: each confirmed write, the batches that carry it, and what its writer had. It learns
// from the product only which batches a copy takes, their dates and contents, and never what they merge to.

import { hexEncode } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { type Batch, type ChangeKind, entryValue, type VaultNews } from '@myelin/vault'
import type { Member } from './team.ts'

/** A change in a batch. A write has several versions if its writer's clock has gone back. */
export interface Version {
  readonly by: number
  readonly key: string
  readonly kind: ChangeKind
  /** The value, the amount, or the text of the update. */
  readonly value: string | number | undefined
  readonly batch: Batch
  readonly index: number
  readonly stamp: number
  /** The batches that the program had when it made the write. */
  readonly had: ReadonlySet<string>
  /** The batches that its copy had when it signed this version. */
  readonly stored: ReadonlySet<string>
  /** The version that this one repeats. */
  readonly repeats: Version | undefined
  /** Whether `conflicts` has listed it before a cleaning or at the end, by the reason. */
  readonly listed: Set<string>
  /** The agents whose cleaning has taken its value. */
  readonly cleanedBy: Set<number>
  /** The owners whose checkpoints have erased it. */
  readonly erasedBy: Set<number>
}

/** A permit that ends or narrows rights. */
export interface Restriction {
  readonly agent: number
  readonly wasOwner: boolean
  readonly had: ReadonlySet<string>
}

export class Ledger {
  readonly versions: Version[] = []
  /** What a writer has repeated although it had the checkpoint that erases it. */
  readonly revived: Version[] = []
  readonly restrictions: Restriction[] = []
  /** What the program had that is writing a snapshot. */
  reading: ReadonlySet<string> | undefined
  /** What its signer had when it signed the last permit for each agent. */
  readonly #permitted = new Map<AgentId, ReadonlySet<string>>()
  readonly #had = new Map<number, Set<string>>()

  had(at: number): Set<string> {
    return this.#had.getOrInsertComputed(at, () => new Set())
  }

  took(member: Member, { batch, taken }: VaultNews): void {
    const { at, vault, agent } = member
    const { entries, logs } = vault.replica
    const stored = new Set(this.had(at))
    this.had(at).add(hexEncode(batch.id))
    if (logs.agentOf(batch.head.writer) !== agent) return
    for (const permit of taken.permits) this.#permitted.set(permit.agent, stored)
    for (const change of entries.changesIn(taken.place, taken.place)) {
      const { key, kind, cell } = change
      const value =
        kind === 'add'
          ? entries.counters.amountOf(cell)
          : kind === 'append'
            ? textOf(change.value)
            : (entryValue([change]) as Version['value'])
      // The correction of a sum.
      if (kind === 'add' && value === 0) continue
      const repeats = this.versions.find(
        (one) =>
          one.by === at &&
          one.key === key &&
          one.kind === kind &&
          one.value === value &&
          isWithdrawn(member, one) &&
          !this.isRepeated(one) &&
          // Deletions differ only in their order, and those that were cleaned are not repeated.
          (kind !== 'delete' || !(one.cleanedBy.has(at) || isNamedAt(member, one))),
      )
      if (repeats !== undefined && isNamedAt(member, repeats)) this.revived.push(repeats)
      const had = repeats?.had ?? this.reading ?? stored
      const marks = {
        listed: new Set<string>(),
        cleanedBy: new Set<number>(),
        erasedBy: new Set<number>(),
      }
      const dated = { batch, index: cell.at, stamp: cell.stamp }
      this.versions.push({ by: at, key, kind, value, ...dated, had, stored, repeats, ...marks })
    }
  }

  /** Call this after a permit that ends or narrows the rights of an agent. */
  restrict(at: number, agent: AgentId, wasOwner: boolean): void {
    this.restrictions.push({ agent: at, wasOwner, had: this.#permitted.get(agent) ?? new Set() })
  }

  /** Whether an agent was removed as an owner, or may owe its ownership to one that was. */
  mayBeRemoved(at: number): boolean {
    return this.restrictions.some(({ agent, wasOwner }) => wasOwner && (agent === at || at > 0))
  }

  isRepeated(version: Version): boolean {
    return this.versions.some(({ repeats }) => repeats === version)
  }

  /** Whether an owner that lacked it has restricted its writer, or removed an owner that may have admitted that one. */
  mayBeDropped(version: Version): boolean {
    return this.restrictions.some(({ agent, wasOwner, had }) =>
      agent === version.by
        ? !had.has(idOf(version)) || this.restrictions.some((one) => one.wasOwner)
        : wasOwner,
    )
  }

  of(key: string): readonly Version[] {
    return this.versions.filter((one) => one.key === key)
  }

  /** The versions whose values a copy can decrypt from its store, whether or not they count. */
  readableAt(member: Member): ReadonlySet<Version> {
    const changes = member.vault.replica.entries.changesIn(1, member.store.size)
    return new Set(changes.flatMap(({ key, cell }) => this.find(member, key, cell.place) ?? []))
  }

  find({ store }: Member, key: string, position: number): Version | undefined {
    const id = hexEncode(store.batch(position)?.id ?? new Uint8Array(0))
    return this.versions.find((one) => one.key === key && idOf(one) === id)
  }
}

export function idOf({ batch }: Version): string {
  return hexEncode(batch.id)
}

export function textOf(bytes: Uint8Array): string {
  return new TextDecoder().decode(bytes)
}

/** Whether it replaces the value of its entry. */
export function isReset({ kind }: Version): boolean {
  return kind === 'set' || kind === 'delete'
}

export function isWithdrawn({ vault }: Member, { batch }: Version): boolean {
  const log = vault.replica.logs.find(batch.head)
  return log !== undefined && vault.replica.logs.isWithdrawn(log.number, batch.id)
}

/** Whether a copy has a checkpoint that names the version. */
export function isNamedAt({ vault }: Member, { batch, index }: Version): boolean {
  const { gaps } = vault.replica
  return gaps.isGone(batch.head) || gaps.erasedIn(batch.head, batch.id)?.(index) === true
}

/** For a version without its value, which `conflicts` cannot list. */
export function isDroppedAt({ vault, store }: Member, { batch, index }: Version): boolean {
  const { replica } = vault
  const [stored] = store.find(replica.logs.find(batch.head)?.number ?? 0, batch.head.seq)
  return stored !== undefined && replica.verdicts.droppedIn(stored, batch.head)?.(index) === true
}

export function describe({ by, kind, key, value }: Version): string {
  return `${kind} ${key} ${value ?? ''} by ${by}`
}
