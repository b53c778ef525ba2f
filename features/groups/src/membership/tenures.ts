// How memberships have begun and ended, as far as this member has seen: its own, and those of others.

import type { AgentId } from '@myelin/identity'
import { charterOf } from '../epochs/charter.ts'
import type { Epoch } from '../epochs/epoch.ts'
import { removedMax } from '../limits.ts'
import { type Changes, documentOf, type GroupRecords } from '../storage/group-records.ts'

interface Stored {
  readonly since: number
  readonly former: readonly (readonly [AgentId, number])[]
  readonly unvetted: readonly AgentId[]
  readonly isLeaving?: boolean
}

export class Tenures {
  readonly #records: GroupRecords
  #since: number
  /** The number of the first epoch without each, the latest last. */
  readonly #former: Map<AgentId, number>
  readonly #unvetted: Set<AgentId>
  #isLeaving: boolean
  #isDirty: boolean

  constructor(records: GroupRecords, loaded: ReadonlyMap<string, Uint8Array>, current: Epoch) {
    this.#records = records
    const stored = records.decoded(loaded, 'tenures', () => {
      const found = documentOf<Stored>(loaded, 'tenures') as Stored
      const lists = { former: new Map(found.former), unvetted: new Set(found.unvetted) }
      return Number.isSafeInteger(found.since) ? { ...found, ...lists } : undefined
    })
    this.#isDirty = !loaded.has('epochs')
    this.#since = stored?.since ?? (this.#isDirty ? firstEpochOf(current) : 0)
    this.#former = stored?.former ?? new Map()
    this.#unvetted = stored?.unvetted ?? new Set()
    this.#isLeaving = stored?.isLeaving === true
  }

  /** The number of the first epoch whose messages are for this agent; 0 if it is not known. */
  get since(): number {
    return this.#since
  }

  /** Whether this agent has asked to leave. */
  get isLeaving(): boolean {
    return this.#isLeaving
  }

  /** Members that a plain member has added, or that have entered by themselves. */
  get unvetted(): ReadonlySet<AgentId> {
    return this.#unvetted
  }

  endOf(agent: AgentId): number | undefined {
    return this.#former.get(agent)
  }

  /** Call this for each further Welcome. `isNew` says that an earlier membership has ended. */
  joined(epoch: Epoch, isNew: boolean): void {
    const first = firstEpochOf(epoch)
    this.#since = isNew ? first : Math.min(this.#since, first)
    this.#isLeaving = false
    this.#isDirty = true
  }

  leaving(): void {
    this.#isLeaving = true
    this.#isDirty = true
  }

  added(agent: AgentId, isByAdmin: boolean): void {
    if (isByAdmin) this.#unvetted.delete(agent)
    else this.#unvetted.add(agent)
    this.#isDirty = true
  }

  left(agent: AgentId, epoch: number): void {
    this.#unvetted.delete(agent)
    this.#former.delete(agent)
    this.#former.set(agent, epoch)
    const [oldest] = this.#former.keys()
    if (oldest !== undefined && this.#former.size > removedMax) this.#former.delete(oldest)
    this.#isDirty = true
  }

  /** Adds what has changed since the last call. */
  save(changes: Changes): void {
    if (!this.#isDirty) return
    const lists = { former: [...this.#former], unvetted: [...this.#unvetted] }
    const stored = { since: this.#since, isLeaving: this.#isLeaving, ...lists }
    this.#records.document('tenures', stored satisfies Stored, changes)
    this.#isDirty = false
  }
}

export function numberOf({ state }: Epoch): number {
  return Number(state.groupContext.epoch)
}

/** Only a member that has lost its keys enters a closed group by its own commit. */
function firstEpochOf(epoch: Epoch): number {
  const { ratchetTree, privatePath } = epoch.state
  const own = ratchetTree[2 * privatePath.leafIndex]
  const isByCommit = own?.nodeType === 'leaf' && own.leaf.leafNodeSource === 'commit'
  return isByCommit && !charterOf(epoch.state).isOpen ? 0 : numberOf(epoch)
}
