// Chooses the jobs for one worker at a broker: those of its lanes, from submitters that its rules allow.
// The others stay as they are, since another worker may take them.

import type { Logger } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import type { Consumer } from '../backend.ts'
import { queuesMax } from '../limits.ts'
import type { Stored } from './broker.ts'
import * as limits from './limits.ts'
import type { Found, RecordStore } from './record-store.ts'
import type { WorkerRegistry } from './worker-registry.ts'

export interface PickerParts {
  readonly self: AgentId
  readonly logger: Logger
  readonly records: RecordStore
  readonly registry: WorkerRegistry
  /** Whether the rules of this agent let its workers run the jobs of that one. */
  mayGive(submitter: AgentId, queue: string): boolean
}

interface Work {
  registration(): string
  /** False if the worker takes no jobs at the moment. */
  begin(found: Found): boolean
}

export class JobPicker {
  readonly #consumer: Consumer
  readonly #parts: PickerParts
  readonly #work: Work
  readonly #excluded = new Set<AgentId>()
  #lanes: { readonly others: string; readonly own: string } | undefined

  constructor(consumer: Consumer, parts: PickerParts, work: Work) {
    this.#consumer = consumer
    this.#parts = parts
    this.#work = work
  }

  get refusal(): string | undefined {
    const [excluded] = this.#excluded
    return (
      excluded && `no role of the submitter ${excluded} here allows it to receive "myelin-job-work"`
    )
  }

  /** Resolves with the lanes of this worker among these registrations. */
  async learn(names: readonly string[]): Promise<string> {
    const { self: agent, registry } = this.#parts
    const { queue, number } = this.#consumer
    const others = registry.among(names, queue).filter((name) => name !== this.#work.registration())
    if (this.#lanes?.others !== others.join())
      this.#lanes = {
        others: others.join(),
        own: await registry.lanesOf({ agent, number }, others),
      }
    return this.#lanes.own
  }

  /** Resolves with true if more may wait. */
  async pick(count: number): Promise<boolean> {
    const { records, registry, mayGive } = this.#parts
    const { queue } = this.#consumer
    for (const agent of this.#excluded) if (mayGive(agent, queue)) this.#excluded.delete(agent)
    const excluded = Array.from(this.#excluded, (agent) => records.sourceOf(agent))
    let lanes = this.#lanes?.own ?? (await this.learn(await registry.names()))
    const request = { queue, count, lanes, excluded }
    const { jobs, hasMore } = await records.link.use((broker) => broker.pick(request))
    const found = await Promise.all(jobs.map((stored) => records.openOrDefer(stored)))
    // A worker that has just come owns some of the lanes.
    if (found.some((one) => one?.record.entry.lane))
      lanes = await this.learn(await registry.names())
    await Promise.all(found.map((one) => one && this.#consider(one, lanes)))
    return hasMore
  }

  async #consider(found: Found, lanes: string): Promise<unknown> {
    const { records, mayGive, logger } = this.#parts
    const { state, fence, queue, lane, submitter } = found.record.entry
    if (state === 'running')
      return await records.change(found, ({ states, entry }) => {
        if (entry.state === 'running' && entry.fence === fence)
          states.fail(entry, 'stopped', 'its worker was lost')
      })
    if (state !== 'waiting' || queue !== this.#consumer.queue)
      return await this.#putBack(found, limits.damagedMs)
    if (!mayGive(submitter, queue)) {
      const isKnown = this.#excluded.has(submitter)
      if (isKnown || this.#excluded.size >= queuesMax)
        return await this.#putBack(found, limits.tickMs)
      logger.log('warn', 'job-submitter-refused', { queue, submitter })
      this.#excluded.add(submitter)
      return await this.#putBack(found, 0)
    }
    return (lanes[lane] === '1' && this.#work.begin(found)) || (await this.#putBack(found, 0))
  }

  #putBack({ name }: Stored, delayMs: number): Promise<void> {
    return this.#parts.records.link.use((broker) => broker.putBack(name, delayMs))
  }
}
