// Turns steps of the journal into the changes that took effect.

import { decodeHead } from '../batches/batch.ts'
import { type ChangeKind, isCleaned, lacksValues } from '../batches/content.ts'
import { isThere } from '../entry-value.ts'
import type { JournalStep, VaultStore } from '../ports.ts'
import { currentCells } from '../replica/current-cells.ts'
import { alone, isUpdate, placeOf } from '../replica/effects.ts'
import type { PlacedChange } from '../replica/entries.ts'
import type { ChangePlace, Effect } from '../replica/journal.ts'
import type { Replica } from '../replica/replica.ts'

/** An effect whose changes were decrypted. */
export interface OpenEffect {
  readonly kind: ChangeKind
  readonly change: PlacedChange
  /** What the value consists of afterwards. */
  readonly parts: readonly PlacedChange[]
}

export class JournalReader {
  readonly #replica: Replica
  readonly #store: VaultStore

  constructor(replica: Replica, store: VaultStore) {
    this.#replica = replica
    this.#store = store
  }

  /** `gone` if the batch was deleted, and `reset` if the journal does not know what has changed. */
  effectsAt(step: JournalStep): readonly Effect[] | 'gone' | 'reset' {
    const { journal, entries } = this.#replica
    const note = journal.noteAt(step)
    if (note !== undefined) return note === 'unread' ? [] : note
    const { place } = step
    const count = entries.countIn(place)
    if (count === undefined) return 'gone'
    return Array.from({ length: count }, (_, at) => ({ of: [place, at] }))
  }

  /** Whether a batch has replaced entries under a key that nobody has, so that `get` gives nothing. */
  hidesEntries(step: JournalStep): boolean {
    const { journal, entries, neededKey } = this.#replica
    const batch = journal.noteAt(step) === 'unread' ? this.#store.batch(step.place) : undefined
    if (batch === undefined || isCleaned(batch.content)) return false
    const head = decodeHead(batch.head)
    if (!head.ok || neededKey.isAwaited(head.value.epoch)) return false
    return entries.currentIn(step.place).some((cell) => !isUpdate(cell))
  }

  /** Whether a change has its sealed value, and yet cannot be opened. */
  isUnreadable([place, at]: ChangePlace): boolean {
    const batch = this.#store.batch(place)
    if (batch === undefined || lacksValues(batch.content)) return false
    return this.#replica.entries.changeAt(place, at) === undefined
  }

  /** For a batch from before the journal: its changes, unless one that came earlier has beaten them. */
  guessedEffectsAt(place: number): readonly Effect[] {
    const replica = this.#replica
    return replica.entries.changesIn(place, place).flatMap((change) => {
      if (!replica.verdicts.counts(change)) return []
      const { cell } = change
      const known = this.#store.cells(cell.name, { hasUpdates: false })
      const current = currentCells(this.#store, isUpdate(cell) ? [...known, cell] : known)
      const parts = current.filter((one) => !isUpdate(one) && one.place <= place)
      if (current.every((one) => one.place < place)) return []
      const isPart = !isUpdate(cell) && parts.some((one) => one.place === place)
      return isPart ? [{ of: placeOf(cell), parts: parts.map(placeOf) }] : [alone(cell)]
    })
  }

  /** Undefined if it needs values that this copy does not have, or cannot open. */
  open({ of, parts }: Effect, { step }: JournalStep): OpenEffect | undefined {
    const { entries } = this.#replica
    const change = entries.changeAt(...of)
    if (change === undefined) return undefined
    if (parts === undefined) return { kind: change.kind, change, parts: [change] }
    const opened: PlacedChange[] = []
    for (const part of parts) {
      const one = entries.changeAt(...part)
      if (one !== undefined) opened.push(one)
      else if (this.#wasCleaned(part)) return undefined
    }
    if (step === 0 && change.kind === 'add') return { kind: 'add', change, parts: opened }
    return { kind: isThere(opened) ? 'set' : 'delete', change, parts: opened }
  }

  /** Less than `open`, and faster for counters. */
  existence(
    effect: Effect,
    step: JournalStep,
  ): { readonly key: string; readonly isThere: boolean } | undefined {
    const change = this.#replica.entries.changeAt(...effect.of)
    const isPlain = effect.parts === undefined || (step.step === 0 && change?.kind === 'add')
    const kind = isPlain ? change?.kind : this.open(effect, step)?.kind
    return change && kind && { key: change.key, isThere: kind !== 'delete' }
  }

  /** What could not be read at the time was no part of the value either. */
  #wasCleaned([place]: ChangePlace): boolean {
    const batch = this.#store.batch(place)
    if (batch === undefined) return true
    return (
      lacksValues(batch.content) && this.#replica.journal.noteAt({ place, step: 0 }) !== 'unread'
    )
  }
}
