// Which keys exist, in order. Entries are stored under hashes, so this needs an index of its own. It
// follows the journal, and is saved once in some thousand changes: after a crash, it reads the rest from
// there. It holds nothing that the batches do not have, so it is built anew if it is missing or damaged.

import type { Batch } from '../batches/batch.ts'
import { VaultError } from '../errors.ts'
import { unindexedBatchesMax, unindexedChangesMax } from '../limits.ts'
import type { JournalStep, VaultSigner } from '../ports.ts'
import { compareSteps } from '../replica/journal.ts'
import type { Replica, Taken } from '../replica/replica.ts'
import { JournalReader } from '../watch/journal-reader.ts'
import { ChangedNames } from './changed-names.ts'
import { HiddenEntries } from './hidden-entries.ts'
import { type KeyPagesParts, openPage, sealPage } from './key-pages.ts'
import { runOf } from './key-run.ts'
import { type KeyRange, KeyTree, type KeyTreeState } from './key-tree.ts'

export interface KeyIndexParts extends KeyPagesParts {
  readonly replica: Replica
  readonly signer: Pick<VaultSigner, 'agent'>
}

interface Progress {
  /** The index has the steps of the journal up to this one. */
  step: JournalStep
  /** While it is built, the batches up to this place are still to be read. */
  unread: number
}

interface SavedIndex extends Progress, KeyTreeState {
  readonly era?: string | undefined
  readonly hidden: readonly number[]
}

interface OpenIndex extends Progress {
  readonly tree: KeyTree
  readonly hidden: HiddenEntries
  /** Whether each key exists, for those that the tree does not have yet. */
  readonly recent: Map<string, boolean>
  /** Whether the store still has pages of an index before this one. */
  isNew: boolean
}

const statePage = 0
/** To open a batch takes as long as to read so many changes. */
const batchWeight = 16

export class KeyIndex {
  readonly #parts: KeyIndexParts
  readonly #reader: JournalReader
  #open: OpenIndex | undefined
  #changed: ChangedNames | undefined
  /** The weight of the batches that this opening has taken since it saved the index. */
  #unsaved = 0

  constructor(parts: KeyIndexParts) {
    this.#parts = parts
    this.#reader = new JournalReader(parts.replica, parts.store)
  }

  list(range: KeyRange): readonly string[] {
    if (this.#parts.keys.isEmpty) return []
    return this.#mending(() => {
      const { tree, hidden, recent } = this.#follow(Number.POSITIVE_INFINITY)
      const newer = runOf(recent.entries().filter(([key]) => key.startsWith(range.prefix)))
      const { limit = Number.POSITIVE_INFINITY } = range
      let found: readonly string[] = []
      for (let { after } = range; ; ) {
        const wanted = limit - found.length
        const keys = tree.list({ ...range, after, limit: wanted }, newer)
        found = found.length === 0 ? hidden.filter(keys) : found.concat(hidden.filter(keys))
        if (keys.length < wanted || found.length >= limit) return found
        after = keys.at(-1)
      }
    })
  }

  /** Call this for each batch, outside of changes of the store. */
  took(batch: Batch, taken: Taken): void {
    const { replica, signer } = this.#parts
    const isOwn = replica.logs.agentOf(batch.head.writer) === signer.agent
    if (isOwn) this.#changed = undefined
    else if (this.#changed !== undefined || this.#isFollowing(taken.place - 1)) {
      this.#changed ??= new ChangedNames(this.#parts, taken.place)
      this.#changed.add(batch, taken)
    }
    this.#unsaved += batchWeight + taken.cells.length
    const { isWhole, size = 0, batches = 0 } = this.#changed ?? {}
    const mayWait = isWhole === true && size < unindexedChangesMax && batches < unindexedBatchesMax
    if (this.#unsaved >= unindexedChangesMax && !mayWait) this.save()
  }

  #isFollowing(position: number): boolean {
    return this.#unsaved === 0 || this.#open?.step.place === position
  }

  /** An index that is far behind gains on the journal, without holding up one write for long. */
  save(): void {
    if (this.#unsaved === 0 || this.#parts.keys.isEmpty) return
    const workMax = 2 * this.#unsaved + unindexedChangesMax
    this.#unsaved = 0
    this.#mending(() => this.#save(this.#follow(workMax)))
  }

  #mending<Value>(work: () => Value): Value {
    try {
      return work()
    } catch (error) {
      if (!(error instanceof VaultError) || error.code !== 'VAULT_STORE') throw error
      this.#open = this.#begin()
      return work()
    }
  }

  #follow(workMax: number): OpenIndex {
    const changed = this.#changed
    this.#changed = undefined
    this.#open ??=
      this.#load() ?? this.#begin(changed?.first === 1 ? { place: 0, step: 0 } : undefined)
    const wasBuilding = this.#open.unread > 0
    for (let work = 0; work < workMax; ) {
      const index: OpenIndex = this.#open
      const next = index.unread > 0 ? index.step : this.#parts.replica.journal.after(index.step)
      if (next === undefined) break
      const isAtRun = index.unread === 0 && next.step === 0 && next.place === changed?.first
      const keys = isAtRun ? changed.keys() : undefined
      if (keys !== undefined) {
        for (const [key, isThere] of keys) index.recent.set(key, isThere)
        index.step = this.#parts.replica.journal.end
        break
      }
      const count = index.unread > 0 ? this.#build(index) : this.#take(index, next)
      if (count === undefined) this.#open = this.#begin()
      else if (index.recent.size >= 2 * unindexedChangesMax) this.#save(index)
      work += batchWeight + (count ?? 0)
    }
    const isBuilt = wasBuilding && this.#open.unread === 0
    if (isBuilt && this.#parts.store.size > unindexedChangesMax / batchWeight)
      this.#save(this.#open)
    return this.#open
  }

  /** What changes meanwhile is in the journal behind `step`. */
  #build(index: OpenIndex): number {
    const { entries } = this.#parts.replica
    const place = index.unread
    index.unread -= 1
    for (const cell of entries.currentIn(place)) {
      const change = entries.changeOf(cell)
      if (change !== undefined && change.kind !== 'delete') index.recent.set(change.key, true)
    }
    return entries.countIn(place) ?? 0
  }

  /** Returns the number of effects, or undefined if the journal cannot tell what has changed. */
  #take(index: OpenIndex, step: JournalStep): number | undefined {
    const own = this.#ownKeysAt(step)
    for (const [key, isThere] of own ?? []) index.recent.set(key, isThere)
    const effects = own === undefined ? this.#reader.effectsAt(step) : []
    if (effects === 'reset') return undefined
    index.step = step
    if (own !== undefined) return own.length
    // Later changes have replaced all that was cleaned.
    if (effects === 'gone') return 0
    if (effects.length === 0 && this.#parts.replica.journal.noteAt(step) === 'unread')
      index.hidden.add(step.place)
    for (const effect of effects) {
      const opened = this.#reader.existence(effect, step)
      if (opened !== undefined) index.recent.set(opened.key, opened.isThere)
      else if (step.step === 0) index.hidden.add(step.place)
      else if (this.#reader.isUnreadable(effect.of)) index.hidden.add(effect.of[0])
      else return undefined
    }
    return effects.length
  }

  /** Undefined unless this is a batch of this agent that took effect as it is. */
  #ownKeysAt(step: JournalStep): readonly (readonly [string, boolean])[] | undefined {
    const { entries, journal, logs } = this.#parts.replica
    if (journal.noteAt(step) !== undefined || !entries.countIn(step.place)) return undefined
    const writer = logs.agentOf(logs.byNumber(entries.logOf(step.place)).writer)
    return writer === this.#parts.signer.agent ? entries.ownKeysIn(step.place) : undefined
  }

  #save(index: OpenIndex): void {
    const { store, replica } = this.#parts
    const { tree, recent, step, unread } = index
    tree.apply(runOf(recent))
    recent.clear()
    const era = replica.journal.eraAt(step)
    const saved: SavedIndex = { ...tree.state, step, unread, era, hidden: index.hidden.places() }
    const keep = (page: number, content: unknown) =>
      store.keepKeyPage(
        page,
        content === undefined ? undefined : sealPage(this.#parts, page, content),
      )
    try {
      store.write(() => {
        if (index.isNew) store.clearKeyPages()
        index.isNew = false
        tree.save(keep)
        keep(statePage, saved)
      })
    } catch {
      // Writers learn that the store has failed. Lists go on from memory.
    }
  }

  #load(): OpenIndex | undefined {
    const { store, replica } = this.#parts
    if (store.keyPage(statePage) === undefined) return undefined
    const saved = openPage(this.#parts, statePage) as SavedIndex
    // A damaged file may have lost its last batches.
    if (compareSteps(saved.step, replica.journal.end) > 0) return undefined
    if (saved.era !== undefined && saved.era !== replica.journal.eraAt(saved.step)) return undefined
    return { ...this.#opened(saved), isNew: false }
  }

  #begin(step = this.#parts.replica.journal.end): OpenIndex {
    return this.#opened({ root: 0, lastPage: 0, step, unread: step.place, hidden: [] })
  }

  #opened(saved: SavedIndex): OpenIndex {
    const { step, unread } = saved
    const tree = new KeyTree(saved, (page) => openPage(this.#parts, page))
    const hidden = new HiddenEntries(this.#parts, saved.hidden)
    return { step, unread, tree, hidden, recent: new Map(), isNew: true }
  }
}
