// Lists and counts of the jobs in NATS, which has neither. The first call reads how each job is filed,
// and later ones read what has changed since. Agents that only submit and work never need it.

import { Mutex, RecentMap } from '@myelin/base'
import {
  consumerSubject,
  deliveryOf,
  type NatsMessage,
  nanosPerMs,
  streamSubject,
} from '@myelin/engines/brokers'
import { isEnd, type JobFilter, jobStates } from '../backend.ts'
import { hasCode, jobError } from '../errors.ts'
import { type Tally, tallyOf } from '../keeper/queue-tallies.ts'
import { queuesMax } from '../limits.ts'
import type { Counts, Filing } from './broker.ts'
import { asJobError } from './engine-errors.ts'
import { censusBatch, monitoredJobsMax, silenceMs } from './limits.ts'
import { decodeFiling, filingHeader, type NatsStreams, type StreamInfo } from './nats-streams.ts'

interface Row extends Pick<Filing, 'queue' | 'state' | 'seq' | 'dueMs'> {
  readonly name: string
}

export class NatsCensus {
  readonly #streams: NatsStreams
  readonly #nowMs: () => number
  readonly #rows = new Map<string, Row>()
  /** The same rows, the newest first. Undefined after one has been added or removed. */
  #sorted: readonly Row[] | undefined
  /** No row expires before this time. */
  #expiryMs = Infinity
  readonly #queues = new RecentMap<string, string>(queuesMax)
  /** Changes when the stream is made anew, and when jobs are deleted, which leaves no message. */
  #generation = ''
  #revision = 0
  readonly #updateMutex = new Mutex()

  constructor(streams: NatsStreams, nowMs: () => number) {
    this.#streams = streams
    this.#nowMs = nowMs
  }

  async names(filter: Omit<JobFilter, 'before'>, beforeSeq = Infinity): Promise<readonly string[]> {
    await this.#update()
    const fits = ({ queue, state, seq }: Row) =>
      seq < beforeSeq && queue === (filter.queue ?? queue) && state === (filter.state ?? state)
    this.#sorted ??= [...this.#rows.values()].sort((a, b) => b.seq - a.seq)
    const found = this.#sorted.values().filter(fits).take(filter.limit)
    return found.map(({ name }) => name).toArray()
  }

  async counts(): Promise<ReadonlyMap<string, Counts>> {
    await this.#update()
    const all = new Map<string, Tally & { oldestMs: number | undefined }>()
    for (const { queue, state, seq } of this.#rows.values()) {
      const counts = all.get(queue) ?? { ...tallyOf([]), oldestMs: undefined }
      counts[state] += 1
      if (state === 'waiting') counts.oldestMs = Math.min(counts.oldestMs ?? Infinity, seq / 1000)
      all.set(queue, counts)
    }
    return all
  }

  /** False if the jobs are too many to hold in memory, or the server has no consumer for reading them. */
  async isAffordable(): Promise<boolean> {
    const info = await this.#streams.api<{ state: { messages: number } }>(
      streamSubject('INFO', this.#streams.nameOf('RECORDS')),
      {},
    )
    if ((info?.state.messages ?? 0) > monitoredJobsMax) return false
    return await this.#update().then(
      () => true,
      (error) => (hasCode(error, 'JOB_FULL') ? false : Promise.reject(error)),
    )
  }

  #update(): Promise<void> {
    return this.#updateMutex.run(() => this.#catchUp())
  }

  async #catchUp(): Promise<void> {
    const stream = this.#streams.nameOf('RECORDS')
    const deletion = await this.#streams.last('STATE', 'state.deletion')
    const { created, state } = (await this.#streams.api(
      streamSubject('INFO', stream),
      {},
    )) as StreamInfo
    const generation = `${created} ${deletion?.revision}`
    if (generation !== this.#generation || state.last_seq < this.#revision) {
      this.#rows.clear()
      this.#sorted = undefined
      this.#revision = 0
      this.#generation = generation
    }
    if (state.last_seq > this.#revision) await this.#read(stream)
    this.#dropExpired()
  }

  #dropExpired(): void {
    const nowMs = this.#nowMs()
    if (nowMs < this.#expiryMs) return
    this.#expiryMs = Infinity
    for (const { name, state, dueMs = 0 } of this.#rows.values()) {
      if (!isEnd(state)) continue
      if (dueMs > nowMs) this.#expiryMs = Math.min(this.#expiryMs, dueMs)
      else {
        this.#rows.delete(name)
        this.#sorted = undefined
      }
    }
  }

  async #read(stream: string): Promise<void> {
    const streams = this.#streams
    const config = {
      deliver_policy: 'by_start_sequence',
      opt_start_seq: this.#revision + 1,
      ack_policy: 'none',
      headers_only: true,
      mem_storage: true,
      num_replicas: 1,
      inactive_threshold: 2 * silenceMs * nanosPerMs,
    }
    const body = { stream_name: stream, config }
    const { name } = (await streams.api(consumerSubject('CREATE', stream), body)) as {
      name: string
    }
    const terms = { batch: censusBatch, no_wait: true }
    for (let isOver = false; !isOver; ) {
      const pulling = streams.link.pull(consumerSubject('MSG.NEXT', stream, name), terms)
      const messages = await pulling.catch(asJobError)
      const pending = messages?.map((message) => this.#note(message)).at(-1) ?? 0
      isOver = pending === 0
      // After a batch that was cut off, the consumer is ahead of what has arrived.
      if (messages === undefined || (!isOver && messages.length < censusBatch))
        throw jobError('JOB_UNREACHABLE', `${streams.link.title} has not listed all jobs`)
    }
    streams.api(consumerSubject('DELETE', stream, name), {}).catch(() => {})
  }

  /** Returns how many messages follow. */
  #note({ subject, reply = '', headers }: NatsMessage): number {
    const { queue, state, seq, dueMs } = decodeFiling(headers?.get(filingHeader)).filing
    // A piece of a text would keep all of that in memory, so the name is copied and the rest shared.
    const name = Buffer.from(subject.slice(subject.lastIndexOf('.') + 1)).toString()
    const known = jobStates.find((one) => one === state)
    if (known !== undefined)
      this.#put({
        name,
        queue: this.#queues.take(queue, () => queue),
        state: known,
        seq,
        dueMs: isEnd(known) ? dueMs : undefined,
      })
    const { sequence, pending } = deliveryOf(reply)
    this.#revision = sequence
    return pending
  }

  /** A job that only changes its state keeps its row, and so its position among the sorted ones. */
  #put(row: Row): void {
    if (isEnd(row.state)) this.#expiryMs = Math.min(this.#expiryMs, row.dueMs ?? 0)
    const known = this.#rows.get(row.name)
    if (known?.seq === row.seq) Object.assign(known, row)
    else {
      this.#rows.set(row.name, row)
      this.#sorted = undefined
    }
  }
}
