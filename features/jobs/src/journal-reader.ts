// What a handle does with the journal of its job: it reads the history, answers a wait and retries from a step.

import { emptyBytes } from '@myelin/base'
import { isEnd, type JobStatus } from './backend.ts'
import { type JobError, jobError } from './errors.ts'
import { encodeExport } from './exported-job.ts'
import type { JobParts } from './job-parts.ts'
import type { JournalQuery, JournalView } from './journal.ts'
import type { WaitOptions } from './options.ts'
import {
  askDigest,
  type HistoryEntry,
  historyOf,
  isAsking,
  type ReadJournal,
} from './steps/history.ts'
import { choicesText, Inbox, isChoice } from './steps/inbox.ts'
import { type CallRecord, JournalIndex } from './steps/journal-index.ts'
import { questionDigest, signMessage, verifyMessage } from './steps/signed-message.ts'
import { decodeValue } from './values.ts'

/** A wait by its name. With `digest`, it has to ask what it asked when that was read. */
export interface WaitReference {
  readonly name: string
  readonly digest?: string | undefined
}

export class JournalReader {
  readonly #parts: JobParts
  readonly #options: WaitOptions

  constructor(parts: JobParts, options: WaitOptions) {
    this.#parts = parts
    this.#options = options
  }

  async history(withResults: boolean): Promise<readonly HistoryEntry[]> {
    return historyOf(await this.#read(withResults ? 'results' : 'outline'), withResults)
  }

  async waits(): Promise<readonly HistoryEntry[]> {
    const journal = await this.#read('waits')
    return openWaits(journal, historyOf(journal, false))
  }

  async export(): Promise<string> {
    const { id, backend, retrier } = this.#parts
    const reading = retrier.call(backend, () => backend.input({ id, isWhole: true }), this.#options)
    const [input = emptyBytes, { status, index, view }] = await Promise.all([
      reading,
      this.#read('results'),
    ])
    return encodeExport(status, { ...view, input, entries: index.entries })
  }

  async retry(from: string | undefined): Promise<JobStatus> {
    const { id, backend, retrier } = this.#parts
    if (from !== undefined) await this.#requireCall(from)
    return await retrier.call(backend, () => backend.retry(id, from), this.#options)
  }

  async #requireCall(name: string): Promise<void> {
    const { status, index } = await this.#read('waits')
    if (!isEnd(status.state))
      throw jobError('JOB_CONFLICT', `the job ${status.id} is ${status.state}; cancel it first`)
    if (!index.calls.has(name))
      throw jobError('JOB_CONFLICT', `the job ${status.id} has stored no step or wait "${name}"`)
  }

  async answer(wait: WaitReference, value: Uint8Array, by: string | undefined): Promise<void> {
    const { id, backend, retrier, signer } = this.#parts
    let journal = await this.#read('waits')
    await this.#wakeForOverlooked(journal, wait.name)
    const ask = this.#openAsk(journal, wait)
    const { type, from, choices } = ask
    if (!isChoice(choices, value))
      throw jobError(
        'JOB_INPUT',
        `the wait "${wait.name}" takes only ${choicesText(choices)}`,
        undefined,
        { reason: 'no_such_choice' },
      )
    const addressee = { id, task: journal.task }
    const message = await signMessage(
      addressee,
      { type, value, answers: { wait: wait.name, digest: questionDigest(ask.question) } },
      signer,
    )
    const own = verifyMessage(addressee, { ...message, kind: 'message' })
    if (from?.includes(own?.from ?? '') === false)
      throw jobError(
        'JOB_FORBIDDEN',
        `the wait "${wait.name}" takes answers only from ${from.join(', ')}`,
      )
    for (;;) {
      const { entries, calls } = journal.index
      const untilMs = calls.get(wait.name)?.deadlineMs
      const answer = { ...message, wait: wait.name, since: entries.length, untilMs, by }
      const terms = { ...this.#options, doubt: '; the answer may have been stored' }
      if (await retrier.call(backend, () => backend.answer(answer), terms)) return
      journal = await this.#read('waits')
      // The reply to an earlier try may have been lost.
      if (journal.index.messages.some((at) => journal.inbox.at(at)?.id === own?.id)) return
      this.#openAsk(journal, { name: wait.name, digest: askDigest(ask) })
      if (journal.index.entries.length === answer.since)
        throw jobError(
          'JOB_PROTOCOL',
          `the keeper refuses the answer to the open wait "${wait.name}"`,
        )
    }
  }

  /** An earlier worker sleeps past an answer. A copy of that wakes the job, and counts only once. */
  async #wakeForOverlooked(journal: ReadJournal, name: string): Promise<void> {
    const { id, backend, retrier } = this.#parts
    const entry = journal.index.entries[pendingAnswer(journal, name) ?? -1]
    if (entry === undefined || journal.status.sleep === undefined) return
    if ((journal.status.startedMs ?? 0) > entry.atMs)
      await retrier.call(backend, () => backend.send({ ...entry, id }), this.#options)
  }

  #openAsk(journal: ReadJournal, { name, digest }: WaitReference): NonNullable<CallRecord['ask']> {
    const { status, index, inbox } = journal
    const refusal = (why: string): JobError =>
      jobError('JOB_CONFLICT', `the wait "${name}" of the job ${status.id} ${why}`)
    const call = index.calls.get(name)
    const source = call?.outcome?.call === 'receive' ? call.outcome.source : undefined
    const taken = inbox.at(source ?? pendingAnswer(journal, name) ?? -1)?.from
    if (taken !== undefined) throw refusal(`has been answered by ${taken}`)
    if (call?.outcome?.call === 'receive')
      throw refusal(call.outcome.fault ? 'was cancelled' : 'has timed out')
    if (isEnd(status.state)) throw refusal(`takes no answer, since the job is ${status.state}`)
    if (call?.ask === undefined || !isAsking(status, call)) throw refusal('is not open')
    if (digest === undefined && call.ask.question.length > 0) {
      const mend = 'read it with waits or "myelin job show", and pass that wait or its digest'
      throw jobError('JOB_INPUT', `the wait "${name}" has a question; ${mend}`)
    }
    if (digest !== undefined && digest !== askDigest(call.ask))
      throw refusal('now asks something else, or the digest is mistyped; read it again')
    return call.ask
  }

  async #read(
    detail: JournalQuery['detail'],
  ): Promise<ReadJournal & { readonly task: Uint8Array; readonly view: JournalView }> {
    const { id, backend, retrier, decode = decodeValue } = this.#parts
    const call = <Value>(ask: () => Promise<Value>): Promise<Value> =>
      retrier.call(backend, ask, this.#options)
    const pageAt = (index: number) => call(() => backend.journal({ id, index, detail }))
    const [status, task, first] = await Promise.all([
      call(() => backend.status(id)),
      this.#parts.task ?? call(() => backend.task(id)),
      pageAt(0),
    ])
    const index = new JournalIndex()
    await index.load({ ...first, attempt: status.attempt }, async (at) =>
      at === 0 ? first.entries : (await pageAt(at)).entries,
    )
    return { status, task, index, inbox: new Inbox({ id, task }, index), decode, view: first }
  }
}

/** Those of the history that still need a message. */
export function openWaits(
  journal: ReadJournal,
  history: readonly HistoryEntry[],
): readonly HistoryEntry[] {
  return history.filter(({ kind, name }) => {
    const call = kind === 'wait' ? journal.index.calls.get(name) : undefined
    return (
      call !== undefined &&
      isAsking(journal.status, call) &&
      pendingAnswer(journal, name) === undefined
    )
  })
}

/** The index of a message that the worker has yet to take for this wait. */
export function pendingAnswer({ index, inbox }: ReadJournal, name: string): number | undefined {
  const { ask, aside, outcome } = index.calls.get(name) ?? {}
  if (ask === undefined || outcome !== undefined) return undefined
  for (const at of inbox.candidates({ ...ask, name })) {
    const { from = '' } = inbox.at(at) ?? {}
    const fits = inbox.misfit({ ...ask, name }, at) === undefined
    if (fits && !aside?.has(at) && ask.from?.includes(from) !== false) return at
  }
  return undefined
}
