// A vault in memory that also writes each of its rows as a record, and so outlasts a page or an app.
// A row is MessagePack, under `vaults/ID/KIND/KEY`.

import { decode, encode } from '@msgpack/msgpack'
import { emptyBytes, hexEncode, PoisoningMutex } from '@myelin/base'
import { MemoryVaultStore } from '../memory-store.ts'
import type {
  Cell,
  JournalStep,
  LogEnd,
  NoteSeries,
  StoredBatch,
  StoredLog,
  StoredNote,
} from '../ports.ts'

/** Bytes by their keys. */
export interface VaultRecords {
  read(prefix: string): Promise<readonly (readonly [key: string, value: Uint8Array])[]>
  /** Makes all changes or none, in the order of the calls. Resolves when they survive a crash. */
  write(changes: ReadonlyMap<string, Uint8Array | undefined>): Promise<void>
}

/** It exists if the rows of removed batches were deleted. */
const sparseRecord = 'sparse'

export const rowsOf = (id: string): string => `vaults/${id}/`

export class RecordedVaultStore extends MemoryVaultStore {
  readonly #records: VaultRecords
  readonly #prefix: string
  /** The rows that are stored, for the changes that delete many. */
  readonly #rows = new Set<string>()
  #changes: Map<string, Uint8Array | undefined> | undefined
  readonly #writeMutex = new PoisoningMutex()
  #failure: unknown
  #isLoading = true

  private constructor(records: VaultRecords, id: string) {
    super()
    this.#records = records
    this.#prefix = rowsOf(id)
  }

  static async open(records: VaultRecords, id: string): Promise<RecordedVaultStore> {
    const store = new RecordedVaultStore(records, id)
    const rows = await records.read(store.#prefix)
    const all = <Row>(kind: string) =>
      rows.flatMap(([key, bytes]) =>
        key.startsWith(`${store.#prefix}${kind}/`) ? [decode(bytes) as Row] : [],
      )
    for (const row of all<[string, Uint8Array]>('record')) store.keepRecord(...row)
    for (const log of all<StoredLog>('log').sort((a, b) => a.number - b.number)) store.addLog(log)
    for (const row of all<[number, LogEnd[]]>('ends')) store.keepEnds(...row)
    for (const batch of all<StoredBatch>('batch').sort((a, b) => a.place - b.place)) {
      // Without the record, a removed batch has left a row of no log.
      const isKept = batch.place === store.size + 1 || store.record(sparseRecord) !== undefined
      if (!isKept) throw new Error('a batch is missing')
      store.append(batch)
      if (batch.log === 0) store.removeBatch(batch.place)
    }
    for (const [series, note] of all<[NoteSeries, StoredNote]>('note'))
      store.keepNote(series, note, note.value)
    for (const row of all<[number, Uint8Array]>('page')) store.keepKeyPage(...row)
    for (const cell of all<Cell>('cell')) store.replaceCell(cell)
    store.#isLoading = false
    return store
  }

  /** Writes a record outside the vault, together with the rows of this turn. */
  keepBeside(key: string, value: Uint8Array | undefined): void {
    if (this.#changes === undefined) {
      const changes = new Map<string, Uint8Array | undefined>()
      this.#changes = changes
      const written = this.#writeMutex.run(() => {
        this.#changes = undefined
        return this.#records.write(changes)
      })
      written.catch((error) => {
        this.#failure = error
      })
    }
    this.#changes.set(key, value)
  }

  override write(change: () => void): void {
    if (this.#failure !== undefined) throw this.#failure
    change()
  }

  override settled(): Promise<void> {
    return this.#writeMutex.settled()
  }

  override async close(): Promise<void> {
    // Those that waited for a failed write have been told.
    await this.#writeMutex.settled().catch(() => {})
  }

  override keepRecord(name: string, value: Uint8Array): void {
    super.keepRecord(name, value)
    this.#keep(`record/${name}`, [name, value])
  }

  override removeRecord(name: string): void {
    super.removeRecord(name)
    this.#keep(`record/${name}`)
  }

  override addLog({ number, writer, instance }: StoredLog): void {
    super.addLog({ number, writer, instance })
    this.#keep(`log/${number}`, { number, writer, instance })
  }

  override keepEnds(log: number, ends: readonly LogEnd[]): void {
    super.keepEnds(log, ends)
    this.#keep(`ends/${log}`, [log, ends.map(({ seq, id, stamp }) => ({ log, seq, id, stamp }))])
  }

  override append(batch: StoredBatch): void {
    super.append(batch)
    this.#keepBatch(batch)
  }

  override replaceBatch(batch: StoredBatch): void {
    super.replaceBatch(batch)
    this.#keepBatch(batch)
  }

  override removeBatch(position: number): void {
    if (this.batch(position) === undefined) return
    super.removeBatch(position)
    if (this.record(sparseRecord) === undefined) this.keepRecord(sparseRecord, emptyBytes)
    // The last position stays taken, by a batch of no log.
    const none = { id: emptyBytes, head: emptyBytes, signature: emptyBytes, content: emptyBytes }
    if (position < this.size) this.#keep(`batch/${position}`)
    else this.#keepBatch({ place: position, log: 0, seq: position, ...none })
    this.#keep(`note/${position}/0/effects`)
  }

  override keepNote(series: NoteSeries, { place, step }: JournalStep, value: Uint8Array): void {
    super.keepNote(series, { place, step }, value)
    this.#keep(`note/${place}/${step}/${series}`, [series, { place, step, value }])
  }

  override removeNotesFrom(place: number): void {
    super.removeNotesFrom(place)
    this.#removeAll('note', (first) => first >= place)
  }

  override keepKeyPage(number: number, sealed: Uint8Array | undefined): void {
    super.keepKeyPage(number, sealed)
    this.#keep(`page/${number}`, sealed && [number, sealed])
  }

  override clearKeyPages(): void {
    super.clearKeyPages()
    this.#removeAll('page')
  }

  override replaceCell({ name, slot, stamp, place, at }: Cell): void {
    super.replaceCell({ name, slot, stamp, place, at })
    this.#keep(`cell/${hexEncode(name)}/${slot}`, { name, slot, stamp, place, at })
  }

  override removeCell({ name, slot }: Pick<Cell, 'name' | 'slot'>): void {
    super.removeCell({ name, slot })
    this.#keep(`cell/${hexEncode(name)}/${slot}`)
  }

  override clearCells(): void {
    super.clearCells()
    this.#removeAll('cell')
  }

  #keepBatch({ place, log, seq, id, head, signature, content }: StoredBatch): void {
    this.#keep(`batch/${place}`, { place, log, seq, id, head, signature, content })
  }

  /** Without a value, the row is deleted. */
  #keep(row: string, value?: object): void {
    if (value === undefined) this.#rows.delete(row)
    else this.#rows.add(row)
    if (!this.#isLoading) this.keepBeside(this.#prefix + row, value && encode(value).slice())
  }

  #removeAll(kind: string, isMeant: (first: number) => boolean = () => true): void {
    for (const row of this.#rows) {
      const [its, first] = row.split('/')
      if (its === kind && isMeant(Number(first))) this.#keep(row)
    }
  }
}
