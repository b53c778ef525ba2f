// The latest messages that have arrived, so that one that comes twice is delivered once.
//
//   seen/ID-FROM     u64 order · u8 1 if refused · u64 sent, ms
//   forgotten/FROM   u64 the latest time of sending among the ids that have made room
//
// FROM is `any` where the sender is not known.

import { ByteReader, ByteWriter } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { membersMax, seenMessagesMax } from '../limits.ts'
import type { GroupMessage } from '../messages/inbox.ts'
import type { Changes, GroupRecords } from '../storage/group-records.ts'
import type { MemberWork } from './member-work.ts'

export type Verdict = 'stored' | 'refused'

interface Seen {
  readonly order: number
  readonly verdict: Verdict
  readonly sentMs: number
}

const anySender = 'any'

export class SeenMessages {
  readonly #records: GroupRecords
  /** The oldest first. */
  readonly #seen: Map<string, Seen>
  /** By sender, each by its own clock. */
  readonly #forgottenMs = new Map<string, number>()
  #order: number

  constructor(work: MemberWork, loaded: ReadonlyMap<string, Uint8Array>) {
    this.#records = work.records
    const seen = [...loaded]
      .filter(([name]) => name.startsWith('seen/'))
      .map(([name, bytes]) => [name.slice(5), decode(bytes)] as const)
      .sort(([, a], [, b]) => a.order - b.order)
    this.#seen = new Map(seen)
    this.#order = seen.at(-1)?.[1].order ?? 0
    for (const [name, bytes] of loaded)
      if (name.startsWith('forgotten/'))
        this.#forgottenMs.set(name.slice(10), new ByteReader(bytes).u53())
  }

  /** Whether a message without a verdict may have arrived all the same. */
  mayBeForgotten(from: AgentId, sentMs: number): boolean {
    return [from, anySender].some((sender) => sentMs <= (this.#forgottenMs.get(sender) ?? -1))
  }

  verdictOn(from: AgentId, id: string): Verdict | undefined {
    // The key has the sender, or a member could use up the id of another's message.
    return (this.#seen.get(`${id}-${from}`) ?? this.#seen.get(`${id}-${anySender}`))?.verdict
  }

  add({ from, id, sentMs }: GroupMessage, verdict: Verdict, changes: Changes): void {
    this.#order += 1
    const seen = { order: this.#order, verdict, sentMs }
    this.#seen.set(`${id}-${from}`, seen)
    this.#records.bytes(`seen/${id}-${from}`, encode(seen), changes)
    if (this.#seen.size <= seenMessagesMax) return
    const [oldest] = this.#seen
    if (oldest !== undefined) this.#forget(oldest, changes)
  }

  #forget([key, { sentMs }]: readonly [string, Seen], changes: Changes): void {
    this.#seen.delete(key)
    this.#records.bytes(`seen/${key}`, undefined, changes)
    const sender = key.slice(key.indexOf('-') + 1)
    const latestMs = Math.max(sentMs, this.#forgottenMs.get(sender) ?? 0)
    this.#forgottenMs.set(sender, latestMs)
    this.#records.bytes(`forgotten/${sender}`, new ByteWriter(8).u53(latestMs).finish(), changes)
    // Former members must not fill the store.
    if (this.#forgottenMs.size <= 2 * membersMax) return
    const [quietest] = [...this.#forgottenMs].reduce((a, b) => (a[1] <= b[1] ? a : b))
    this.#forgottenMs.delete(quietest)
    this.#records.bytes(`forgotten/${quietest}`, undefined, changes)
  }
}

function encode({ order, verdict, sentMs }: Seen): Uint8Array {
  return new ByteWriter(17)
    .u53(order)
    .u8(Number(verdict === 'refused'))
    .u53(sentMs)
    .finish()
}

function decode(bytes: Uint8Array): Seen {
  const reader = new ByteReader(bytes)
  const order = reader.u53()
  const verdict = reader.u8() === 1 ? 'refused' : 'stored'
  return { order, verdict, sentMs: reader.u53() }
}
