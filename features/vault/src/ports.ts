// What a vault needs: a place to store it, keys to sign with, and a way to its members.

import type { AgentId } from '@myelin/identity'
import type { SeenBatch } from './batches/batch.ts'

/** Names the log of one writer in a store. Each store counts its own, from 1 on. */
export type LogNumber = number

export interface StoredLog {
  readonly number: LogNumber
  readonly writer: Uint8Array
  readonly instance: Uint8Array
}

export interface StoredBatch {
  /** The place in this store, from 1 on. */
  readonly place: number
  readonly log: LogNumber
  readonly seq: number
  readonly id: Uint8Array
  readonly head: Uint8Array
  readonly signature: Uint8Array
  /** Without its values if newer changes have replaced all of them. */
  readonly content: Uint8Array
}

/** A batch that is missing or was changed. Others have it. */
export interface DamagedBatch {
  readonly log: LogNumber
  readonly seq: number
  /** Undefined if it was cut off at the end. */
  readonly place: number | undefined
  /** Its id, if only its values are missing. */
  readonly valuesOf?: Uint8Array
}

/** Where the newest change of an entry is. */
export interface Cell {
  readonly name: Uint8Array
  /** 0 for the value. Other numbers hold sums and updates that exist beside each other. */
  readonly slot: number
  readonly stamp: number
  /** The place of its batch, and its number therein. */
  readonly place: number
  readonly at: number
}

export type ChangePosition = Omit<Cell, 'name' | 'slot' | 'stamp'>

/** The end of a log. A log with two ends was forked by its writer. */
export interface LogEnd {
  readonly log: LogNumber
  readonly seq: number
  readonly id: Uint8Array
  readonly stamp: number
}

/** Step 0 of a place is its batch. Further steps are corrections that came before the next batch. */
export interface JournalStep {
  readonly place: number
  readonly step: number
}

/** The journal has two series of notes: what took effect, and where its eras begin. */
export type NoteSeries = 'effects' | 'eras'

export interface StoredNote extends JournalStep {
  readonly value: Uint8Array
}

export interface VaultStore {
  /** The place of the last batch. */
  readonly size: number
  /** Whether this is a copy of what the agent wrote last, for example from a backup. */
  readonly isCopy?: boolean
  /** All changes within one call, and those of other calls in the same turn, last or none do. */
  write(change: () => void): void
  /** Resolves when everything written so far is on the disk. */
  settled(): Promise<void>
  /** Gives the room of what was deleted back to the disk. */
  shrink?(): Promise<void>
  close(): Promise<void>
  /** Whether it cannot be read any more. */
  readonly isClosed?: boolean

  record(name: string): Uint8Array | undefined
  keepRecord(name: string, value: Uint8Array): void
  removeRecord(name: string): void

  logs(): readonly StoredLog[]
  addLog(log: StoredLog): void
  ends(): readonly LogEnd[]
  /** Replaces the ends of a log. */
  keepEnds(log: LogNumber, ends: readonly LogEnd[]): void

  /** `place` has to be `size` + 1. */
  append(batch: StoredBatch): void
  /** Replaces a damaged batch. */
  replaceBatch(batch: StoredBatch): void
  /** Deletes a batch that nobody needs. Its place stays empty, and the note of its effects goes. */
  removeBatch(place: number): void
  batch(place: number): StoredBatch | undefined
  /** For the batch of an entry that cannot be read. Throws `VAULT_STORE` if that is due to damage. */
  requireBatch?(place: number): void
  /** The number of batches for which that has thrown, until they are replaced. */
  readonly damaged?: number
  /** Why it accepts no writes any more. */
  readonly failure?: Error | undefined
  /** The ids of batches from a place on, without those that were removed. */
  ids(from: number, count: number): readonly Uint8Array[]
  /** All batches with this number, which are several after a fork. */
  find(log: LogNumber, seq: number): readonly StoredBatch[]
  /** The places of batches of a log after a number, in order of arrival. */
  placesAfter(log: LogNumber, seq: number, limit: number): readonly number[]

  /** The places of batches that contain permits. */
  permitPlaces(log: LogNumber): readonly number[]

  note(series: NoteSeries, step: JournalStep): Uint8Array | undefined
  /** The last note at a step or before it. */
  lastNote(series: NoteSeries, upTo: JournalStep): StoredNote | undefined
  keepNote(series: NoteSeries, step: JournalStep, value: Uint8Array): void
  /** Removes the notes of both series at this place and later ones. */
  removeNotesFrom(place: number): void

  /** A page of the index of keys, encrypted. */
  keyPage(number: number): Uint8Array | undefined
  /** Without content, the page is removed. */
  keepKeyPage(number: number, sealed: Uint8Array | undefined): void
  clearKeyPages(): void

  /** With `hasUpdates: false`, only those of the value and of sums. */
  cells(name: Uint8Array, options?: { readonly hasUpdates: boolean }): readonly Cell[]
  /** False if no entry has a cell of an update, which saves a look at each entry that changes. */
  hasUpdates?(): boolean
  cell(of: Pick<Cell, 'name' | 'slot'>): Cell | undefined
  /** Keeps the cell unless there is one with the same or a greater stamp. Returns the one that stays. */
  keepCell(cell: Cell): Cell
  /** Replaces a cell even if its stamp is greater. */
  replaceCell(cell: Cell): void
  removeCell(cell: Pick<Cell, 'name' | 'slot'>): void
  allCells(): Iterable<Cell>
  clearCells(): void
}

export interface VaultSigner {
  readonly agent: AgentId
  readonly publicKey: Uint8Array
  sign(message: Uint8Array): Uint8Array | Promise<Uint8Array>
}

/** The other members that may have a copy. */
export interface VaultSynced {
  /** They have all that this copy had at the call, and this copy has all that they had. */
  readonly reached: readonly AgentId[]
  readonly unreached: readonly AgentId[]
}

export interface SyncGoal {
  /** Batches that this copy must have in the end. */
  readonly heads?: readonly SeenBatch[] | undefined
  readonly copies?: number | 'all' | undefined
  /** A member that is not called. */
  readonly except?: AgentId | undefined
  /** After this time, members that have not been reached count as unreachable. */
  readonly timeoutMs?: number | undefined
  readonly signal?: AbortSignal | undefined
}

export interface VaultMembers {
  sync(goal: SyncGoal): Promise<VaultSynced>
  /** Rejects with `VAULT_FORBIDDEN` if roles keep the vault from an agent. */
  requireOfferable(agent: AgentId): Promise<void>
  /** Called after this copy may have signed a list of what is gone. */
  listChanged(): void
  /** Whether another agent that is an owner has said that it has a batch. */
  isAtOwner(batch: SeenBatch): boolean
}
