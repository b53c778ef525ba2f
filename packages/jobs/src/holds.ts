// The attempts that a worker has from one source, until each has ended there.

import type { Assignment, Consumer, JobSource, Lease, Report } from './backend.ts'
import { hasCode, type JobError } from './errors.ts'
import type { Hold } from './rpc/calls.ts'

/** How the attempts of a source reach their backend. */
export interface HoldCalls {
  readonly from: Lease['from']
  stored(hold: Hold, index: number): Promise<readonly Uint8Array[]>
  report(hold: Hold, report: Report): Promise<void>
}

interface Held extends Hold {
  attempt: { lose(reason: JobError): void } | undefined
  /** Its last report has left. Only the answer to that tells whether it counts. */
  isEnding: boolean
}

export class Holds {
  readonly #consumer: Consumer
  readonly #source: JobSource
  readonly #held = new Map<string, Held>()

  constructor(consumer: Consumer, source: JobSource) {
    this.#consumer = consumer
    this.#source = source
  }

  get size(): number {
    return this.#held.size
  }

  get all(): readonly Hold[] {
    return [...this.#held.values()]
  }

  take(assignment: Assignment, calls: HoldCalls): void {
    const { id, fence } = assignment
    const name = `${id} ${fence}`
    if (this.#held.has(name)) return
    const held: Held = { id, fence, attempt: undefined, isEnding: false }
    this.#held.set(name, held)
    const report = async (given: Report) => {
      held.isEnding = given.outcome !== 'running'
      try {
        await calls.report(held, given)
        if (held.isEnding) this.#held.delete(name)
      } catch (error) {
        if (!isPassing(error)) this.#held.delete(name)
        throw error
      }
    }
    const stored = (index: number) => calls.stored(held, index)
    held.attempt = this.#consumer.take(this.#source, {
      ...assignment,
      from: calls.from,
      stored,
      report,
    })
  }

  revoke({ id, fence }: Hold, reason: JobError): void {
    const name = `${id} ${fence}`
    const held = this.#held.get(name)
    if (held === undefined || held.isEnding) return
    this.#held.delete(name)
    held.attempt?.lose(reason)
  }

  loseAll(reasonOf: (id: string) => JobError): void {
    const all = [...this.#held.values()]
    this.#held.clear()
    for (const { id, attempt } of all) attempt?.lose(reasonOf(id))
  }
}

/** After these, a call of a lease is repeated. */
export function isPassing(error: unknown): boolean {
  return hasCode(error, 'JOB_UNREACHABLE', 'JOB_STORE', 'JOB_FULL')
}
