// The order in which changes took effect at this copy. It is the order of the batches, with notes for
// the exceptions: a batch of which something lost the merge or needs other changes for its value, and
// corrections that follow a batch. Notes hold only places, so a copy without keys can write them.
//
// Each opening that adds to the journal begins an era with a random id. A step and its era name one
// history: after a restore, or in another copy, the same step has another era.

import { hexEncode, type Random, utf8Decode, utf8Encode } from '@myelin/base'
import type { JournalStep, VaultStore } from '../ports.ts'

/** A change, by the place of its batch and its number therein. */
export type ChangePlace = readonly [place: number, at: number]

/** What has happened to one entry. */
export interface Effect {
  /** The change that names the key and the writer. */
  readonly of: ChangePlace
  /** The changes that the value consists of afterwards. Missing if this change says it all. */
  readonly parts?: readonly ChangePlace[]
}

/**
 * `unread`: nothing took effect yet, because the key or the values of the batch were missing.
 * `reset`: what has changed is not known.
 */
export type Note = readonly Effect[] | 'unread' | 'reset'

const eraBytes = 8
/** Behind all steps of a place. */
const lastStep = Number.MAX_SAFE_INTEGER

export class Journal {
  readonly #store: VaultStore
  readonly #random: Random
  readonly #listeners = new Set<() => void>()
  #hasEra = false
  /** How many were noted since the opening. */
  corrections = 0

  constructor({ store, random }: { readonly store: VaultStore; readonly random: Random }) {
    this.#store = store
    this.#random = random
  }

  /** The last step so far. */
  get end(): JournalStep {
    const place = this.#store.size
    const last = this.#store.lastNote('effects', { place, step: lastStep })
    return { place, step: last?.place === place ? last.step : 0 }
  }

  /** The step that follows, if there is one. */
  after({ place, step }: JournalStep): JournalStep | undefined {
    const correction = { place, step: step + 1 }
    if (this.#store.note('effects', correction) !== undefined) return correction
    return place < this.#store.size ? { place: place + 1, step: 0 } : undefined
  }

  /** Undefined for a batch of which each change took effect as it is. */
  noteAt(step: JournalStep): Note | undefined {
    const bytes = this.#store.note('effects', step)
    return bytes && decodeNote(bytes)
  }

  /** Undefined for what the copy took before it had a journal. */
  eraAt(step: JournalStep): string | undefined {
    const era = this.#store.lastNote('eras', step)
    return era && hexEncode(era.value)
  }

  /** Whether the copy had a journal when it took this batch. */
  covers(place: number): boolean {
    return this.eraAt({ place: place - 1, step: lastStep }) !== undefined
  }

  /** The last step, which has an era after this call. */
  endWithEra(): JournalStep {
    const { end } = this
    if (this.eraAt(end) === undefined) this.#store.write(() => this.#beginEra(end))
    return end
  }

  /** Call this within the change of the store that has appended the batch. */
  noteBatch(place: number, note: Note | undefined): void {
    const step = { place, step: 0 }
    if (!this.#hasEra) {
      // A damaged file may have lost batches at its end.
      this.#store.removeNotesFrom(place)
      this.#beginEra(this.covers(place) ? step : { place: place - 1, step: 0 })
    }
    if (note !== undefined) this.#store.keepNote('effects', step, encodeNote(note))
    this.wake()
  }

  /** Adds a step behind the last one, within a change of the store. */
  noteCorrection(note: Note): void {
    const { place, step } = this.end
    const next = { place, step: step + 1 }
    if (!this.#hasEra) this.#beginEra(next)
    this.corrections += 1
    this.#store.keepNote('effects', next, encodeNote(note))
    this.wake()
  }

  /** Call this when an unread batch can be read. Corrections say what of it takes effect. */
  noteRead(place: number): void {
    this.#store.keepNote('effects', { place, step: 0 }, encodeNote([]))
  }

  /** `listener` is called within changes of the store, so it must do no more than resolve a promise. */
  listen(listener: () => void): Disposable {
    this.#listeners.add(listener)
    return { [Symbol.dispose]: () => void this.#listeners.delete(listener) }
  }

  wake(): void {
    for (const listener of this.#listeners) listener()
  }

  #beginEra(step: JournalStep): void {
    this.#hasEra = true
    this.#store.keepNote('eras', step, this.#random.fill(new Uint8Array(eraBytes)))
  }
}

export function compareSteps(a: JournalStep, b: JournalStep): number {
  return a.place - b.place || a.step - b.step
}

function encodeNote(note: Note): Uint8Array {
  if (typeof note === 'string') return utf8Encode(JSON.stringify(note))
  return utf8Encode(JSON.stringify(note.map(({ of, parts }) => (parts ? [of, parts] : [of]))))
}

/** A damaged note counts as a reset. */
function decodeNote(bytes: Uint8Array): Note {
  try {
    const note = JSON.parse(utf8Decode(bytes) ?? '')
    if (note === 'unread') return note
    const effects: readonly [ChangePlace, ChangePlace[]?][] = note
    return effects.map(([[place, at], parts]) => ({ of: [place, at], ...(parts && { parts }) }))
  } catch {
    return 'reset'
  }
}
