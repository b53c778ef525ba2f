// Messages that this member lacks, and whose copies a forwarding member has discarded. Their sender may
// still deliver them, so they become gaps only when nothing has come from it for some time. Until
// then, its later messages are not requested from others, because they would overtake these.

import { emptyBytes } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { forwardDelayMs, forwardedMax, heldMs, heldRequestMs, membersMax } from '../limits.ts'
import type { MessageReference } from '../messages/provenance.ts'
import { type Changes, documentOf } from '../storage/group-records.ts'
import type { Confirmer } from './confirmer.ts'
import type { MemberWork } from './member-work.ts'

type Sent = Pick<MessageReference, 'from' | 'id' | 'sentMs'>

/** The wait for one sender. */
interface Wait {
  readonly ids: Set<string>
  /** The members that have offered its messages, and are asked again afterwards. */
  readonly forwarders: Set<AgentId>
  /** In monotonic ms. */
  untilMs: number
}

const recordName = 'discarded-copies'

export class DiscardedCopies {
  readonly #work: MemberWork
  readonly #confirmer: Pick<Confirmer, 'has'>
  readonly #waits = new Map<AgentId, Wait>()
  /** Senders that were awaited in vain, and have delivered nothing since. */
  readonly #absent = new Set<AgentId>()
  /** The last message that each sender has delivered by itself, and when, in monotonic ms. */
  readonly #latest = new Map<AgentId, { readonly sentMs: number; readonly atMs: number }>()
  #isChanged = false

  constructor(
    work: MemberWork,
    loaded: ReadonlyMap<string, Uint8Array>,
    confirmer: Pick<Confirmer, 'has'>,
  ) {
    this.#work = work
    this.#confirmer = confirmer
    // A program that runs only briefly has to learn of these gaps, too.
    const untilMs = work.clock.monotonicMs() + heldMs / 3
    const read = () =>
      documentOf<[AgentId, string[]][]>(loaded, recordName)?.map(([from, ids]): [AgentId, Wait] => {
        const lacking = ids.filter((id) => !confirmer.has(from, id))
        return [from, { ids: new Set(lacking), forwarders: new Set(), untilMs }]
      })
    for (const [from, wait] of work.records.decoded(loaded, recordName, read) ?? [])
      this.#waits.set(from, wait)
  }

  /** Call this when a member says that it has discarded its copy of a message. */
  add(forwarder: AgentId, from: AgentId, id: string): void {
    const { clock, gaps, self } = this.#work
    if (this.#confirmer.has(from, id) || gaps.has(from, id)) return
    const count = this.#waits.values().reduce((sum, { ids }) => sum + ids.size, 0)
    if (this.#absent.has(from) || count >= forwardedMax) {
      gaps.add({ from, to: self, id, reason: 'missing' })
      return
    }
    const untilMs = clock.monotonicMs() + heldMs
    const wait = this.#waits.get(from) ?? { ids: new Set(), forwarders: new Set(), untilMs }
    this.#waits.set(from, wait)
    wait.ids.add(id)
    wait.forwarders.add(forwarder)
    this.#isChanged = true
  }

  /** Whether a message that a member offers can be requested now. If not, that member is asked later. */
  mayRequest(forwarder: AgentId, from: AgentId, id: string): boolean {
    const wait = this.#waits.get(from)
    wait?.forwarders.add(forwarder)
    return wait?.ids.has(id) ?? true
  }

  /** Call this for each new message, with the member that has brought it. */
  arrived({ from, id, sentMs }: Sent, via: AgentId): void {
    const atMs = this.#work.clock.monotonicMs()
    const wait = this.#waits.get(from)
    if (wait?.ids.delete(id) || (wait && via === from)) wait.untilMs = atMs + heldMs
    if (via !== from) return
    if (this.#latest.size > membersMax) this.#latest.clear()
    this.#latest.set(from, { sentMs, atMs })
    this.#absent.delete(from)
  }

  /** Whether a message may only be late, because earlier ones of its sender are awaited or arriving. */
  isLate({ from, sentMs }: Sent): boolean {
    const latest = this.#latest.get(from)
    const sinceMs = this.#work.clock.monotonicMs() - forwardDelayMs
    const isArriving = latest !== undefined && latest.atMs > sinceMs && latest.sentMs <= sentMs
    return isArriving || this.#waits.has(from)
  }

  /** Ends the waits that are over, and plans the rest. Call it before each write. */
  save(changes: Changes): void {
    const { clock, gaps, plan, records } = this.#work
    for (const [from, wait] of this.#waits) {
      // The sender may have said that it has no copy either.
      for (const id of wait.ids) {
        if (!gaps.has(from, id)) break
        wait.ids.delete(id)
      }
      if (wait.ids.size === 0 || wait.untilMs <= clock.monotonicMs()) this.#end(from, wait, changes)
    }
    if (this.#waits.size > 0) plan('discarded copies', heldRequestMs, () => {})
    if (!this.#isChanged) return
    this.#isChanged = false
    const all = [...this.#waits].map(([from, { ids }]) => [from, [...ids]])
    if (all.length > 0) records.document(recordName, all, changes)
    else records.bytes(recordName, undefined, changes)
  }

  #end(from: AgentId, { ids, forwarders }: Wait, changes: Changes): void {
    const { gaps, post, self } = this.#work
    const lacking = [...ids].filter((id) => !this.#confirmer.has(from, id))
    this.#waits.delete(from)
    this.#isChanged = true
    if (this.#absent.size > membersMax) this.#absent.clear()
    if (lacking.length > 0) this.#absent.add(from)
    for (const id of lacking) gaps.add({ from, to: self, id, reason: 'missing' })
    post([...forwarders], { kind: 'contact', body: emptyBytes }, changes)
  }
}
