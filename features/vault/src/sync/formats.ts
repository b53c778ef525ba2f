// Which members read the second format of a vault: checkpoints, trimmed batches, further owners and
// recovered changes. Each says so in its parcels, and in the salts of its batches.

import type { AgentId } from '@myelin/identity'
import { type Batch, endingOf } from '../batches/batch.ts'
import type { VaultStore } from '../ports.ts'
import { headAt } from '../replica/current-cells.ts'
import type { Replica } from '../replica/replica.ts'
import { loadCorrespondent } from './correspondent.ts'
import type { Parcel } from './parcel.ts'

export class Formats {
  readonly #store: VaultStore
  readonly #replica: Replica
  /** 0 for a member that has never sent this copy a parcel. */
  readonly #known = new Map<AgentId, number>()

  constructor(store: VaultStore, replica: Replica) {
    this.#store = store
    this.#replica = replica
  }

  /** Mail may be older than an upgrade. */
  note(member: AgentId, { format = 1 }: Parcel, { isMail }: { readonly isMail: boolean }): void {
    if (!isMail || format > this.of(member)) this.#keep(member, format)
  }

  /** A member that has upgraded may reach this copy only through others. */
  noteBatch({ head }: Batch): void {
    const writer = this.#replica.logs.agentOf(head.writer)
    if (this.#known.get(writer) === 1 && endingOf(head) !== undefined) this.#keep(writer, 2)
  }

  of(member: AgentId): number {
    const known = this.#known.get(member)
    if (known !== undefined) return known
    // A member that was met before this agent had its upgrade has not said anything since.
    const unsaid = () => (loadCorrespondent(this.#store, member)?.isMet ? 1 : 0)
    const stored = this.#store.record(nameOf(member))?.[0] ?? unsaid()
    this.#known.set(member, stored)
    return stored
  }

  /** A member that has neither called nor written is taken to have no copy. */
  isOutdated(member: AgentId): boolean {
    if (this.of(member) > 0) return this.of(member) === 1
    const { logs } = this.#replica
    const ends = logs
      .all()
      .filter(({ writer }) => logs.agentOf(writer) === member)
      .flatMap(({ number }) => logs.endsOf(number))
    const [newest] = ends.sort((a, b) => b.stamp - a.stamp)
    const [batch] = newest === undefined ? [] : this.#store.find(newest.log, newest.seq)
    const head = batch && headAt(this.#store, batch.place)
    return head !== undefined && endingOf(head) === undefined
  }

  #keep(member: AgentId, format: number): void {
    if (this.of(member) === format) return
    this.#known.set(member, format)
    this.#store.write(() => this.#store.keepRecord(nameOf(member), Uint8Array.of(format)))
  }
}

function nameOf(member: AgentId): string {
  return `format/${member}`
}
