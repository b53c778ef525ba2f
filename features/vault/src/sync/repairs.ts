// Asks members for batches that are damaged in this copy, or that came without their values.

import { hexEncode } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import type { Batch, SeenBatch } from '../batches/batch.ts'
import { isCleaned } from '../batches/content.ts'
import type { DamagedBatch } from '../ports.ts'
import type { Intake, IntakeParts } from './intake.ts'
import { repairFrom } from './repair.ts'

export interface RepairsParts extends Pick<IntakeParts, 'vault' | 'store' | 'clock'> {
  readonly intake: Pick<Intake, 'decode' | 'areGenuine'>
  /** Resolves with a parcel of what follows after the heads. */
  request(member: AgentId, heads: readonly SeenBatch[]): Promise<Uint8Array>
  /** Called with batches that have got their values. Other copies may have them from this one without. */
  completed(places: readonly number[]): void
}

/** A member that had no values for this copy may get them from others meanwhile. */
const askAgainMs = 3_600_000

export class Repairs {
  readonly #parts: RepairsParts
  /** When members were last asked for values that are missing, and the newest batch among those. */
  readonly #asked = new Map<AgentId, { readonly atMs: number; readonly place: number }>()

  constructor(parts: RepairsParts) {
    this.#parts = parts
  }

  /** Returns the batches that none of the members had. */
  from(
    members: readonly AgentId[],
    damaged: readonly DamagedBatch[],
  ): Promise<readonly DamagedBatch[]> {
    const { request, intake, vault, store } = this.#parts
    const ask = async (member: AgentId, heads: readonly SeenBatch[]) => {
      const answer = await request(member, heads).catch(() => undefined)
      const batches = (answer && intake.decode(member, answer)?.batches) ?? []
      const areGenuine = await intake.areGenuine(batches)
      return batches.filter((_, i) => areGenuine[i])
    }
    return repairFrom(members, damaged, { vault, store, ask })
  }

  /** Asks a member for values that another one has left out. */
  async askForValues(peer: AgentId): Promise<void> {
    const { vault, clock } = this.#parts
    const valueless = vault.replica.valueless()
    if (valueless.length === 0) return this.#asked.clear()
    const place = valueless.reduce((newest, one) => Math.max(newest, one.place ?? 0), 0)
    const [asked, atMs] = [this.#asked.get(peer), clock.monotonicMs()]
    if (asked !== undefined && place <= asked.place && atMs - asked.atMs < askAgainMs) return
    this.#asked.set(peer, { atMs, place })
    // One answer may be too small for all of them.
    for (let left: readonly DamagedBatch[] = valueless, before = 0; left.length !== before; ) {
      before = left.length
      left = this.#report(left, await this.from([peer], left))
    }
  }

  /** Takes the values that are missing here from batches that this copy had before they came. */
  async takeValues(from: AgentId, known: readonly Batch[]): Promise<void> {
    const { vault, store, intake } = this.#parts
    const valueless = known.length === 0 ? [] : vault.replica.valueless()
    const needed = new Set(valueless.map(({ valuesOf }) => hexEncode(valuesOf)))
    const batches = known.filter(
      ({ id, content }) => needed.has(hexEncode(id)) && !isCleaned(content),
    )
    if (batches.length === 0) return
    const areGenuine = await intake.areGenuine(batches)
    const ask = async () => batches.filter((_, i) => areGenuine[i])
    this.#report(valueless, await repairFrom([from], valueless, { vault, store, ask }))
  }

  #report(all: readonly DamagedBatch[], left: readonly DamagedBatch[]): readonly DamagedBatch[] {
    const lacking = new Set(left)
    const places = all.flatMap((one) => (lacking.has(one) ? [] : (one.place ?? [])))
    if (places.length > 0) this.#parts.completed(places)
    return left
  }
}
