// The latest messages that have arrived, so that one that comes twice is delivered once.
//
//   seen/ID-FROM   u64 order · u8 1 if refused

import { ByteReader, ByteWriter } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { seenMessagesMax } from '../limits.ts'
import type { GroupMessage } from '../messages/inbox.ts'
import type { Changes, GroupRecords } from '../storage/group-records.ts'
import type { MemberWork } from './member-work.ts'

export type Verdict = 'stored' | 'refused'

interface Seen {
  readonly order: number
  readonly verdict: Verdict
}

export class SeenMessages {
  readonly #records: GroupRecords
  /** The oldest first. */
  readonly #seen: Map<string, Seen>
  #order: number

  constructor(work: MemberWork, loaded: ReadonlyMap<string, Uint8Array>) {
    this.#records = work.records
    const seen = [...loaded]
      .filter(([name]) => name.startsWith('seen/'))
      .map(([name, bytes]) => [name.slice(5), decode(bytes)] as const)
      .sort(([, a], [, b]) => a.order - b.order)
    this.#seen = new Map(seen)
    this.#order = seen.at(-1)?.[1].order ?? 0
  }

  verdictOn(from: AgentId, id: string): Verdict | undefined {
    // Otherwise a member could use up the id of another's message. Earlier versions stored it alone.
    return (this.#seen.get(`${id}-${from}`) ?? this.#seen.get(id))?.verdict
  }

  add({ from, id }: GroupMessage, verdict: Verdict, changes: Changes): void {
    this.#order += 1
    const seen = { order: this.#order, verdict }
    this.#seen.set(`${id}-${from}`, seen)
    this.#records.bytes(`seen/${id}-${from}`, encode(seen), changes)
    if (this.#seen.size <= seenMessagesMax) return
    const [oldest = ''] = this.#seen.keys()
    this.#seen.delete(oldest)
    this.#records.bytes(`seen/${oldest}`, undefined, changes)
  }
}

function encode({ order, verdict }: Seen): Uint8Array {
  return new ByteWriter(17)
    .u53(order)
    .u8(Number(verdict === 'refused'))
    .finish()
}

/** The records of earlier versions are empty, so they count as the oldest. */
function decode(bytes: Uint8Array): Seen {
  const reader = new ByteReader(bytes)
  const order = reader.u53()
  const verdict = reader.u8() === 1 ? 'refused' : 'stored'
  return { order, verdict }
}
