// The attempts that a worker has from one supply, until each has ended there.

import { hasCode, type JobError } from './errors.ts'
import type { Hold } from './line/calls.ts'
import type { Assignment, Lease, Report, Supply, Taker } from './place.ts'

/** How the attempts of a supply reach their place. */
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
  readonly #taker: Taker
  readonly #supply: Supply
  readonly #held = new Map<string, Held>()

  constructor(taker: Taker, supply: Supply) {
    this.#taker = taker
    this.#supply = supply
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
    held.attempt = this.#taker.take(this.#supply, {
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
