// The provenance of this member's unconfirmed messages, and the notices that tell other members
// for whom they still have to keep them.

import { emptyBytes } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { awaitedDelayMs, awaitedReadersMax, receiptsMax } from '../limits.ts'
import { encodeHeader } from '../messages/provenance.ts'
import type { Changes } from '../storage/group-records.ts'
import type { Unconfirmed } from './copies.ts'
import { type Awaited, encodeAwaited } from './forwarding-frames.ts'
import type { MemberWork } from './member-work.ts'

const prefix = 'provenance/'

export class OwnProvenances {
  readonly #work: MemberWork
  readonly #epochs: { readonly agents: ReadonlySet<AgentId>; readonly isMember: boolean }
  readonly #signed = new Map<string, Uint8Array>()
  /** Messages that have lost readers since the last notice. */
  readonly #changed = new Set<Unconfirmed>()

  constructor(
    work: MemberWork,
    loaded: ReadonlyMap<string, Uint8Array>,
    epochs: { readonly agents: ReadonlySet<AgentId>; readonly isMember: boolean },
  ) {
    this.#work = work
    this.#epochs = epochs
    for (const [name, bytes] of loaded)
      if (name.startsWith(prefix)) this.#signed.set(name.slice(prefix.length), bytes)
  }

  set(id: string, signed: Uint8Array | undefined, changes: Changes): void {
    if (signed !== undefined) this.#signed.set(id, signed)
    else if (!this.#signed.delete(id)) return
    this.#work.records.bytes(`${prefix}${id}`, signed, changes)
  }

  /** Without `readers`, the message is for all members of the epoch. */
  headerOf(id: string, readers?: Iterable<AgentId>): Uint8Array {
    const signed = this.#signed.get(id)
    return signed === undefined ? emptyBytes : encodeHeader(signed, readers)
  }

  /** Call this when a message has lost a reader. */
  narrowed(message: Unconfirmed): void {
    if (this.#epochs.agents.size <= 2 || message.readers.size > awaitedReadersMax) return
    this.#changed.add(message)
    this.#work.plan('awaited', awaitedDelayMs, (changes) => this.#notify(changes))
  }

  /** A member that lacks a message gets no notice about it, so that none pile up while it is away. */
  #notify(changes: Changes): void {
    const { self, post } = this.#work
    const all = [...this.#changed].map(({ id, readers }) => ({ id, readers: [...readers] }))
    this.#changed.clear()
    if (!this.#epochs.isMember) return
    const send = (to: readonly AgentId[], list: readonly Awaited[]): void => {
      for (let first = 0; first < list.length; first += receiptsMax) {
        const body = encodeAwaited(list.slice(first, first + receiptsMax))
        post(to, { kind: 'awaited', body }, changes)
      }
    }
    const others = [...this.#epochs.agents].filter((agent) => agent !== self)
    const lagging = new Set(all.flatMap(({ readers }) => readers))
    const level = others.filter((agent) => !lagging.has(agent))
    send(level, all)
    for (const agent of others.filter((other) => lagging.has(other))) {
      const confirmed = all.filter(({ readers }) => !readers.includes(agent))
      send([agent], confirmed)
    }
  }
}
