// The messages of a job, as one run takes them. Nothing that the store says about one is believed:
// each run checks its signature and the right of its sender, and takes no copy of it a second time.

import type { AgentId } from '@myelin/identity'
import type { JournalEntry } from '../backend.ts'
import { recheckMsMin } from '../limits.ts'
import { type Addressee, type VerifiedMessage, verifyMessage } from './signed-message.ts'

export interface Wanted {
  readonly type: string
  /** Whether the wait names who may answer. */
  readonly hasSenders: boolean
  accepts(sender: AgentId): Promise<boolean>
}

const mendOfRight =
  '; name that sender in the wait, or give it a role at the worker that sends "myelin-job-manage"'

export class Inbox {
  /** Why the last message that fitted a wait was left aside. */
  refusal: string | undefined
  /** When the newest message was stored whose sender has lacked the right. */
  #refusedMs: number | undefined
  readonly #messages = new Map<number, JournalEntry & { verified: VerifiedMessage | undefined }>()
  /** The wait that has each message, by the id of that. */
  readonly #takers = new Map<string, string>()

  /** `taken` has the index of the message of each wait that has ended with one. */
  constructor(
    job: Addressee,
    entries: readonly JournalEntry[],
    taken: ReadonlyMap<string, number>,
  ) {
    for (const [index, entry] of entries.entries())
      if (entry.kind === 'message')
        this.#messages.set(index, { ...entry, verified: verifyMessage(job, entry) })
    for (const [wait, index] of taken) {
      const id = this.#messages.get(index)?.verified?.id
      if (id !== undefined && !this.#takers.has(id)) this.#takers.set(id, wait)
    }
  }

  /** Takes the oldest free message that has come in time, and returns its index. */
  async next(wait: string, wanted: Wanted, untilMs: number): Promise<number | undefined> {
    for (const [index, { name, atMs }] of this.#messages)
      if (name === wanted.type && atMs <= untilMs && (await this.take(wait, wanted, index)))
        return index
    return undefined
  }

  /** Undefined unless this wait may have that message. */
  async take(wait: string, wanted: Wanted, index: number): Promise<VerifiedMessage | undefined> {
    const { name, verified, atMs = 0 } = this.#messages.get(index) ?? {}
    if (name !== wanted.type || verified === undefined)
      return this.#refuse(wanted, 'lacks a valid signature')
    const isFree = (): boolean => (this.#takers.get(verified.id) ?? wait) === wait
    if (isFree() && !(await wanted.accepts(verified.from))) {
      this.#refusedMs = Math.max(this.#refusedMs ?? 0, atMs)
      return this.#refuse(
        wanted,
        `is from ${verified.from}, whose messages this worker does not accept${wanted.hasSenders ? '' : mendOfRight}`,
      )
    }
    if (!isFree()) return undefined
    this.#takers.set(verified.id, wait)
    return verified
  }

  /** Another worker or a new role may accept that message, so the job wakes after pauses that double. */
  recheckMs(nowMs: number): number | undefined {
    return this.#refusedMs && nowMs + Math.max(recheckMsMin, nowMs - this.#refusedMs)
  }

  #refuse({ type }: Wanted, why: string): undefined {
    this.refusal = `a message "${type}" ${why}`
  }
}
