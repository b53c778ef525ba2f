// What a copy knows that it lacks, and which reads fail because of it. A read fails only for what the
// copy can verify: a key that the founder has named, or a signed change without its value. That a
// member claims further batches is only reported, or a liar could make the vault unreadable.

import { ByteReader, ByteWriter, type Clock } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { decodeHead, readSeen, type SeenBatch, writeSeen } from '../batches/batch.ts'
import { isCleaned, isTrimmed } from '../batches/content.ts'
import type { DataKeys } from '../batches/data-keys.ts'
import { VaultError } from '../errors.ts'
import type { VaultSigner, VaultStore } from '../ports.ts'
import type { Permissions } from '../rights/permissions.ts'
import { isAheadOf } from '../stamp.ts'
import { currentCells } from './current-cells.ts'
import type { Replica } from './replica.ts'

/**
 * `content`: the copy was joined, and has not been complete yet. `key`, `values`: some entries cannot
 * be read. `batches`: a member says that it has changes which have not arrived.
 */
export type VaultLack = 'content' | 'key' | 'values' | 'batches'

export interface LacksParts {
  readonly replica: Replica
  readonly store: VaultStore
  readonly keys: DataKeys
  readonly permissions: Permissions
  readonly signer: Pick<VaultSigner, 'agent'>
  readonly inviter?: AgentId | undefined
  readonly clock: Pick<Clock, 'wallMs'>
}

interface Claim {
  readonly heads: readonly SeenBatch[]
  readonly sinceMs: number
}

/** Completes "the vault …". */
export const lackTexts: Readonly<Record<VaultLack, string>> = {
  content: 'has not got its content yet',
  key: 'lacks the key of some entries',
  values: 'lacks the values of some entries',
  batches: 'lacks changes that a member says it has',
}

export const lackMend = 'it asks the members by session or mail, so keep the agent running'

const fillingRecord = 'filling'

export class Lacks {
  readonly #parts: LacksParts
  readonly #claims = new Map<AgentId, Claim>()
  /** Where the logs ended in the copy from which this one got its first batches, until it has them all. */
  #target: readonly SeenBatch[] | undefined

  constructor(parts: LacksParts) {
    this.#parts = parts
    const record = parts.store.record(fillingRecord)
    if (record === undefined) return
    const reader = new ByteReader(record)
    const heads = []
    while (reader.isValid && !reader.isComplete) heads.push(readSeen(reader))
    this.#target = heads
  }

  get isAwaitingContent(): boolean {
    return this.#target !== undefined || this.#isEmpty
  }

  /** The gravest one. */
  get present(): VaultLack | undefined {
    if (this.isAwaitingContent) return 'content'
    if (this.#lacksKey) return 'key'
    if (this.#parts.replica.valueless().length > 0) return 'values'
    return this.claims().length > 0 ? 'batches' : undefined
  }

  /** The members that say they have more, and since when. */
  claims(): readonly { readonly agent: AgentId; readonly sinceMs: number }[] {
    return [...this.#claims]
      .filter(([agent, { heads }]) => this.#mayHave(agent) && this.#lacksAny(heads))
      .map(([agent, { sinceMs }]) => ({ agent, sinceMs }))
  }

  /** Call this with the heads of a parcel before its batches are taken. */
  expect(heads: readonly SeenBatch[]): void {
    if (!this.#isEmpty || heads.length === 0) return
    const { store } = this.#parts
    const writer = new ByteWriter()
    for (const head of heads) writeSeen(writer, head)
    store.write(() => store.keepRecord(fillingRecord, writer.finish()))
    this.#target = heads
  }

  /** Call this with the ends of a member's logs. Returns whether this copy has them all. */
  compare(member: AgentId, ends: readonly SeenBatch[]): boolean {
    const { replica, store, clock } = this.#parts
    const heads = ends.filter((head) => replica.lacks(head))
    const before = this.#claims.get(member)
    const sinceMs = before && this.#lacksAny(before.heads) ? before.sinceMs : clock.wallMs()
    if (heads.length === 0) this.#claims.delete(member)
    else this.#claims.set(member, { heads, sinceMs })
    const hasAll = ends.length > 0 && heads.length === 0
    // The first sender may have lied, so all of any member's batches are enough, too.
    if (this.#target !== undefined && (hasAll || !this.#lacksAny(this.#target))) {
      store.write(() => store.removeRecord(fillingRecord))
      this.#target = undefined
    }
    return hasAll
  }

  /**
   * Whether this copy has these batches and all before them, with their keys if it may read. One that is
   * dated in the future here does not count, because it would win over the next change of this agent.
   */
  hasAll(heads: readonly SeenBatch[]): boolean {
    if (heads.length === 0) return true
    const { replica, clock } = this.#parts
    const isAhead = (head: SeenBatch) =>
      isAheadOf(replica.logs.known(head)?.stamp ?? 0, clock.wallMs())
    return !this.#lacksAny(heads) && !this.#lacksKey && !heads.some(isAhead)
  }

  /** Why the present value of an entry is not known, if it is not. */
  of(key: string): VaultLack | undefined {
    const { replica, store, keys } = this.#parts
    const { isAwaitingContent } = this
    if (!isAwaitingContent && !replica.neededKey.isMissing && !replica.mayBeValueless)
      return undefined
    const cells = currentCells(store, store.cells(keys.nameOf(key)))
    if (cells.length === 0) return isAwaitingContent ? 'content' : undefined
    for (const cell of cells) {
      const batch = store.batch(cell.place)
      if (batch === undefined || replica.entries.changeOf(cell) !== undefined) continue
      if (isCleaned(batch.content)) return isAwaitingContent ? 'content' : 'values'
      const head = decodeHead(batch.head)
      const epoch = head.ok ? head.value.epoch : 0
      if (replica.neededKey.isComing(epoch)) return 'key'
      if (isTrimmed(batch.content)) return isAwaitingContent ? 'content' : 'values'
    }
    return undefined
  }

  requireEntry(key: string): void {
    const lack = this.of(key)
    if (lack !== undefined) throw lacking(`cannot read "${key}"`, lack)
  }

  /** Left-out values do not count: a writer can sign a change and never give its value to anyone. */
  requireList(): void {
    const lack = this.isAwaitingContent ? 'content' : this.#lacksKey ? 'key' : undefined
    if (lack !== undefined) throw lacking('cannot list the keys', lack)
  }

  get #isEmpty(): boolean {
    const { store, signer, permissions, inviter } = this.#parts
    return store.size === 0 && (signer.agent !== permissions.founder || inviter !== undefined)
  }

  get #lacksKey(): boolean {
    const { replica, permissions, signer, clock } = this.#parts
    return replica.neededKey.isMissing && permissions.may(signer.agent, 'read', clock.wallMs())
  }

  #lacksAny(heads: readonly SeenBatch[]): boolean {
    return heads.some((head) => this.#parts.replica.lacks(head))
  }

  #mayHave(agent: AgentId): boolean {
    const { permissions, clock } = this.#parts
    const nowMs = clock.wallMs()
    return permissions.may(agent, 'read', nowMs) || permissions.may(agent, 'carry', nowMs)
  }
}

function lacking(what: string, lack: VaultLack): VaultError {
  const message = `${what}: this copy of the vault ${lackTexts[lack]}; ${lackMend}`
  return new VaultError('VAULT_UNKNOWN', message, { kind: 'recoverable' })
}
