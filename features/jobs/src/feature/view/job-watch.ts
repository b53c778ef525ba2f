// What the dashboard has read of one job. It reads each value once, and of the journal and the output only what is new.

import type { JobStatus, Position } from '../../backend.ts'
import { Job } from '../../job.ts'
import type { JobParts } from '../../job-parts.ts'
import type { JournalEntry, JournalPage } from '../../journal.ts'
import { openWaits, pendingAnswer } from '../../journal-reader.ts'
import { type HistoryEntry, historyOf, signedPart } from '../../steps/history.ts'
import { Inbox } from '../../steps/inbox.ts'
import { JournalIndex } from '../../steps/journal-index.ts'
import { shownValue } from '../../values.ts'
import { valueText } from './phrases.ts'
import { type Reading, Readings } from './readings.ts'
import { StepResults } from './step-results.ts'

export interface Journal {
  /** A wait has the sender and the value of its answer as soon as that is stored, also before a worker has taken it. */
  readonly history: readonly HistoryEntry[]
  readonly waits: readonly HistoryEntry[]
  /** The only agents that may answer a wait, by its name. */
  readonly senders: ReadonlyMap<string, readonly string[] | undefined>
  /** The indexes of the entries that have the results of its steps and children, by their names. */
  readonly resultAt: ReadonlyMap<string, number>
  /** The types of messages for which it sleeps in a wait of an earlier version, which has no name. */
  readonly unnamed: readonly string[]
  /** False if the job has changed since this was read. */
  readonly isCurrent: boolean
}

type StoredJournal = Omit<Journal, 'isCurrent'> & { readonly of: string; readonly length: number }

export interface Input {
  readonly text: string
  readonly start: string
}

export interface OutputEnd {
  readonly text: string
  readonly isWhole: boolean
}

export const valueLengthMax = 10_000
export const outputLengthMax = 16_000
const startLengthMax = 400
const nearMs = 50
const outputMsMax = 120_000

export class JobWatch {
  readonly #parts: JobParts
  readonly #readings: Readings
  readonly #results: StepResults
  readonly #entries: JournalEntry[] = []
  #journal: StoredJournal | undefined
  #task: Uint8Array | undefined
  /** The texts of the parts from `#first` on. */
  #texts: string[] = []
  #first = 0
  #fence = 0

  constructor(parts: JobParts) {
    this.#parts = parts
    this.#readings = new Readings(parts.retrier.clock)
    const { backend, id } = parts
    this.#results = new StepResults(
      async (index) =>
        (await this.#call(() => backend.journal({ id, index, detail: 'results' }))).entries,
    )
  }

  /** The starts of the results at these indexes of the journal. */
  stepResults(
    indexes: readonly number[],
  ): Promise<Reading<ReadonlyMap<number, string | undefined>>> {
    return this.#readings.of('steps', undefined, () => this.#results.starts(indexes))
  }

  stepResult(index: number): Promise<Reading<string>> {
    return this.#readings.of(`step ${index}`, '', () => this.#results.whole(index, valueLengthMax))
  }

  /** From a store that is far, a large input comes only with `isWhole`, because it would hold up all other reads. */
  input({ isWhole = false } = {}): Promise<Reading<Input | 'large'>> {
    const { backend, id, retrier } = this.#parts
    return this.#readings.of(`input ${isWhole}`, '', async () => {
      const startMs = retrier.clock.monotonicMs()
      let bytes = await this.#call(() => backend.input({ id, isWhole }))
      if (retrier.clock.monotonicMs() - startMs < nearMs)
        bytes ??= await this.#call(() => backend.input({ id, isWhole: true }))
      if (bytes === undefined) return 'large'
      const value = shownValue('input', bytes) ?? ''
      return { text: valueText(value, valueLengthMax), start: valueText(value, startLengthMax) }
    })
  }

  /** Its signature is checked. */
  result(): Promise<Reading<string>> {
    return this.#readings.of('result', '', async () =>
      valueText(await new Job(this.#parts).result(), valueLengthMax),
    )
  }

  output(job: JobStatus): Promise<Reading<OutputEnd>> {
    // A later attempt can replace parts without changing their number.
    const version = job.state === 'running' ? undefined : `${versionOf(job)} ${job.parts}`
    return this.#readings.of('output', version, () => this.#readOutput(job))
  }

  /** With `isCached`, nothing is asked as long as a job that sleeps has not run again. */
  async journal(job: JobStatus, { isCached = false } = {}): Promise<Reading<Journal>> {
    const version = isCached && job.sleep !== undefined ? versionOf(job) : undefined
    const { value, ...rest } = await this.#readings.of('journal', version, () =>
      this.#readJournal(job),
    )
    return value === undefined
      ? rest
      : { value: { ...value, isCurrent: value.of === versionOf(job) } }
  }

  async #readJournal(status: JobStatus): Promise<StoredJournal> {
    const { backend, id } = this.#parts
    const entries = this.#entries
    const next = async (): Promise<JournalPage> => {
      const page = await this.#call(() =>
        backend.journal({ id, index: entries.length, detail: 'outline' }),
      )
      entries.push(...page.entries)
      return page
    }
    let page = await next()
    while (entries.length < page.length && page.entries.length > 0) page = await next()
    const [of, { length }] = [versionOf(status), entries]
    if (this.#journal?.of === of && this.#journal.length === length) return this.#journal
    this.#task ??= await this.#call(() => backend.task(id))
    const index = new JournalIndex()
    await index.load({ ...page, attempt: status.attempt }, async (at) => entries.slice(at))
    const read = {
      status,
      index,
      inbox: new Inbox({ id, task: this.#task }, index),
      decode: shownValue,
    }
    const history = historyOf(read, false).map((entry) => {
      const at = entry.state === 'open' && entry.kind === 'wait' && pendingAnswer(read, entry.name)
      return typeof at === 'number' ? { ...entry, ...signedPart(read, at) } : entry
    })
    const unnamed = (status.sleep?.messages ?? []).filter(
      (type) => !history.some((one) => one.type === type),
    )
    const resultAt = new Map<string, number>()
    for (const { kind, name, state } of history) {
      const { child, outcomeIndex } = index.calls.get(name) ?? {}
      const at = kind === 'child' ? child?.end : kind === 'step' ? outcomeIndex : undefined
      if (at !== undefined && state === 'done') resultAt.set(name, at)
    }
    const waits = openWaits(read, history)
    const senders = new Map(waits.map(({ name }) => [name, index.calls.get(name)?.ask?.from]))
    this.#journal = { of, length, history, resultAt, unnamed, waits, senders }
    return this.#journal
  }

  async #readOutput({ parts: count }: JobStatus): Promise<OutputEnd> {
    const { backend, id, retrier } = this.#parts
    if (count === 0) return { text: '', isWhole: true }
    // A read waits for news, and the last part is always there.
    let from: Position = {
      fence: this.#fence,
      index: Math.min(count - 1, this.#first + this.#texts.length),
    }
    for (;;) {
      const page = await retrier.wait((signal) => backend.read({ id, from }, signal), {
        timeoutMs: outputMsMax,
      })
      const { fence, index } = page.from
      const isJoined = index >= this.#first && index <= this.#first + this.#texts.length
      this.#texts = isJoined ? this.#texts.slice(0, index - this.#first) : []
      this.#first = isJoined ? this.#first : index
      this.#fence = fence
      const texts = page.parts.map(partText)
      this.#texts.push(...texts)
      const end = index + texts.length
      if (end >= count || texts.length === 0) return this.#endOfOutput()
      const shownParts = Math.ceil(
        (outputLengthMax * texts.length) / Math.max(1, texts.join('').length),
      )
      from = { fence, index: Math.max(end, count - shownParts) }
    }
  }

  #endOfOutput(): OutputEnd {
    let length = 0
    const start = this.#texts.findLastIndex((text) => {
      length += text.length
      return length > outputLengthMax
    })
    this.#first += this.#texts.splice(0, Math.max(0, start)).length
    return {
      text: this.#texts.join('').slice(-outputLengthMax).toWellFormed(),
      isWhole: this.#first === 0 && start < 0,
    }
  }

  #call<Value>(ask: () => Promise<Value>): Promise<Value> {
    return this.#parts.retrier.call(this.#parts.backend, ask, {})
  }
}

function versionOf({ state, attempt, startedMs, endedMs, sleep }: JobStatus): string {
  return JSON.stringify([state, attempt, startedMs, endedMs, sleep])
}

/** Texts follow each other directly, and other values get lines of their own. */
function partText(part: Uint8Array): string {
  const value = shownValue('part', part)
  const isText = typeof value === 'string' || value instanceof Uint8Array
  return isText
    ? valueText(value).slice(-outputLengthMax - 1)
    : `${valueText(value, outputLengthMax)}\n`
}
