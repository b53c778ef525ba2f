// The latest messages from or to this member that were not delivered.

import type { AgentId } from '@myelin/identity'
import { gapsMax, unconfirmedMax } from '../limits.ts'
import type { GroupParts } from '../ports.ts'
import { type Changes, documentOf, type GroupRecords } from '../storage/group-records.ts'

/** A message that one member did not get (docs/guides/messages/encrypted-groups.md#delivery-guarantee). */
export interface GroupGap {
  readonly from: AgentId
  readonly to: AgentId
  /** What `send` returned. An `unreadable` message has the number of its `epoch` instead. */
  readonly id?: string
  readonly epoch?: number
  readonly reason: 'discarded' | 'missing' | 'refused' | 'unconfirmed' | 'unread' | 'unreadable'
  /** When this agent learned of it, in Unix ms. */
  readonly atMs: number
}

/** Gaps that any member can cause at will must not push out the others. */
const quotas: Partial<Record<GroupGap['reason'], number>> = {
  missing: gapsMax / 2,
}

export class Gaps {
  readonly #parts: Pick<GroupParts, 'clock' | 'logger' | 'self'>
  readonly #group: string
  readonly #records: GroupRecords
  readonly #tell: (gap: GroupGap) => void
  /** The messages of others that were reported in this run, the oldest first. The list has fewer. */
  readonly #reported = new Set<string>()
  #all: readonly GroupGap[]
  #written: readonly GroupGap[]

  constructor(
    parts: Pick<GroupParts, 'clock' | 'logger' | 'self'>,
    state: { id: string; records: GroupRecords; loaded: ReadonlyMap<string, Uint8Array> },
    tell: (gap: GroupGap) => void,
  ) {
    const { id, records, loaded } = state
    this.#parts = parts
    this.#group = id
    this.#records = records
    this.#tell = tell
    const read = () => documentOf<GroupGap[]>(loaded, 'gaps')?.filter(({ atMs }) => atMs >= 0)
    this.#all = records.decoded(loaded, 'gaps', read) ?? []
    this.#written = this.#all
  }

  get all(): readonly GroupGap[] {
    return this.#all
  }

  /** Whether a message of another member was reported. */
  has(from: AgentId, id: string): boolean {
    if (this.#reported.size > 0 && this.#reported.has(`${id}-${from}`)) return true
    return this.#all.some((gap) => gap.id === id && gap.from === from)
  }

  /** Call this when a message has arrived after all. */
  close(from: AgentId, id: string): void {
    if (!this.has(from, id)) return
    this.#reported.delete(`${id}-${from}`)
    this.#all = this.#all.filter((gap) => gap.id !== id || gap.from !== from)
  }

  add(found: Omit<GroupGap, 'atMs'>): void {
    const isSame = ({ id, from, to }: GroupGap): boolean =>
      id !== undefined && id === found.id && from === found.from && to === found.to
    const known = this.#all.find(isSame)
    // The cause may become known later.
    if (known?.reason === 'missing' && found.reason !== 'missing')
      this.#all = this.#all.map((gap) => (gap === known ? { ...gap, reason: found.reason } : gap))
    if (known !== undefined || !this.#isNew(found)) return
    const gap = { ...found, atMs: this.#parts.clock.wallMs() }
    this.#append(gap)
    const level = gap.reason === 'refused' ? 'debug' : 'warn'
    this.#parts.logger.log(level, 'group-gap', { group: this.#group, ...found })
    this.#tell(gap)
  }

  #isNew({ from, to, id }: Omit<GroupGap, 'atMs'>): boolean {
    if (id === undefined || to !== this.#parts.self.agent) return true
    if (this.#reported.has(`${id}-${from}`)) return false
    this.#reported.add(`${id}-${from}`)
    const [oldest = ''] = this.#reported
    if (this.#reported.size > unconfirmedMax) this.#reported.delete(oldest)
    return true
  }

  #append(gap: GroupGap): void {
    const alike = this.#all.filter(({ reason }) => reason === gap.reason)
    const oldest = alike.length >= (quotas[gap.reason] ?? gapsMax) ? alike[0] : undefined
    this.#all = [...this.#all.filter((one) => one !== oldest), gap].slice(-gapsMax)
  }

  /** Adds what has changed since the last call. */
  save(changes: Changes): void {
    if (this.#written !== this.#all) this.#records.document('gaps', this.#all, changes)
    this.#written = this.#all
  }
}
