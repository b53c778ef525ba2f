// Chooses the jobs for one worker at a broker: those of its lanes, from submitters that its rules allow.
// The others stay as they are, since another worker may take them.

import type { Logger } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { queuesMax } from '../limits.ts'
import type { Taker } from '../place.ts'
import type { Stored } from './broker.ts'
import type { Found, Ledger } from './ledger.ts'
import * as limits from './limits.ts'
import type { Shifts } from './shifts.ts'

export interface PickerParts {
  readonly self: AgentId
  readonly logger: Logger
  readonly ledger: Ledger
  readonly shifts: Shifts
  /** Whether the rules of this agent let its workers run the jobs of that one. */
  mayGive(submitter: AgentId, queue: string): boolean
}

interface Work {
  shift(): string
  /** False if the worker takes no jobs at the moment. */
  begin(found: Found): boolean
}

export class JobPicker {
  readonly #taker: Taker
  readonly #parts: PickerParts
  readonly #work: Work
  readonly #shunned = new Set<AgentId>()
  #lanes: { readonly others: string; readonly own: string } | undefined

  constructor(taker: Taker, parts: PickerParts, work: Work) {
    this.#taker = taker
    this.#parts = parts
    this.#work = work
  }

  get refusal(): string | undefined {
    const [shunned] = this.#shunned
    return (
      shunned && `no role of the submitter ${shunned} here allows it to receive "myelin-job-work"`
    )
  }

  /** Resolves with the lanes of this worker among these shifts. */
  async learn(names: readonly string[]): Promise<string> {
    const { self: agent, shifts } = this.#parts
    const { queue, number } = this.#taker
    const others = shifts.among(names, queue).filter((name) => name !== this.#work.shift())
    if (this.#lanes?.others !== others.join())
      this.#lanes = { others: others.join(), own: await shifts.lanesOf({ agent, number }, others) }
    return this.#lanes.own
  }

  /** Resolves with true if more may wait. */
  async pick(count: number): Promise<boolean> {
    const { ledger, shifts, mayGive } = this.#parts
    const { queue } = this.#taker
    for (const agent of this.#shunned) if (mayGive(agent, queue)) this.#shunned.delete(agent)
    const shunned = Array.from(this.#shunned, (agent) => ledger.sourceOf(agent))
    let lanes = this.#lanes?.own ?? (await this.learn(await shifts.names()))
    const wish = { queue, count, lanes, shunned }
    const { jobs, hasMore } = await ledger.link.use((broker) => broker.pick(wish))
    const found = await Promise.all(jobs.map((stored) => ledger.openOrShelve(stored)))
    // A worker that has just come owns some of the lanes.
    if (found.some((one) => one?.record.entry.lane)) lanes = await this.learn(await shifts.names())
    await Promise.all(found.map((one) => one && this.#consider(one, lanes)))
    return hasMore
  }

  async #consider(found: Found, lanes: string): Promise<unknown> {
    const { ledger, mayGive, logger } = this.#parts
    const { state, fence, queue, lane, submitter } = found.record.entry
    if (state === 'running')
      return await ledger.change(found, ({ book, entry }) => {
        if (entry.state === 'running' && entry.fence === fence)
          book.fail(entry, 'stopped', 'its worker was lost')
      })
    if (state !== 'waiting' || queue !== this.#taker.queue)
      return await this.#putBack(found, limits.damagedMs)
    if (!mayGive(submitter, queue)) {
      const isKnown = this.#shunned.has(submitter)
      if (isKnown || this.#shunned.size >= queuesMax)
        return await this.#putBack(found, limits.tickMs)
      logger.log('warn', 'job-submitter-refused', { queue, submitter })
      this.#shunned.add(submitter)
      return await this.#putBack(found, 0)
    }
    return (lanes[lane] === '1' && this.#work.begin(found)) || (await this.#putBack(found, 0))
  }

  #putBack({ name }: Stored, delayMs: number): Promise<void> {
    return this.#parts.ledger.link.use((broker) => broker.putBack(name, delayMs))
  }
}
