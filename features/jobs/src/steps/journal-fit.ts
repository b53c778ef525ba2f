// Whether the code of a handler still fits the journal of its job.
//
// New work waits until the handler has come to all calls that earlier runs have stored. If the handler
// can go no further before that, the code has changed. The job then asks a person, and meanwhile tries
// other workers.

import { jobError } from '../errors.ts'
import type { NewEntry, Sleep } from '../journal.ts'
import { changedCodeMs, namedCallsMax, replayGraceMs } from '../limits.ts'
import { decodeValue } from '../values.ts'
import { blankOutcome, type CallKind } from './entries.ts'
import type { CallRecord } from './journal-index.ts'
import { noteEntry } from './notes.ts'
import { outcomeEntry } from './run-failures.ts'
import type { OpenCall, RunJournal } from './run-journal.ts'
import type { WaitCalls } from './wait-calls.ts'

/** The waits with which a job asks have this name and a number. */
const questionPrefix = 'myelin: changed code '

const changed = 'its code has changed: '

/** The earliest stored call that the handler has not come to. */
export interface Unreached {
  /** That of its first entry. In a faithful replay, it is made before any outcome with a higher index is delivered. */
  readonly index: number
  /** How long to wait for it, since its branch may await something that the journal does not have. */
  readonly graceMs: number
}

export class JournalFit {
  /** Set when the run ends because its code does not fit. */
  isEnding = false
  readonly #journal: RunJournal
  readonly #waits: Pick<WaitCalls, 'receive'>
  /** The names with the indexes of their first entries, in that order. */
  readonly #unreached = new Map<string, number>()
  #questions = 0
  #isAsking = false
  /** The number of calls that this run had made at its last checkpoint. */
  #notedCalls = 0

  constructor(journal: RunJournal, waits: Pick<WaitCalls, 'receive'>) {
    this.#journal = journal
    this.#waits = waits
  }

  /** Whether the job waits if the stored form of a call does not fit. */
  get waitsForFit(): boolean {
    return this.#journal.host.lease.isTrial !== true
  }

  get isComplete(): boolean {
    return this.#unreached.size === 0 || this.#journal.index.isCancelled
  }

  get unreached(): Unreached | undefined {
    const [index] = this.isComplete ? [] : this.#unreached.values()
    if (index === undefined) return undefined
    return { index, graceMs: this.#isAsking ? replayGraceMs.again : replayGraceMs.first }
  }

  /** Call it when the journal has been loaded. */
  begin(): void {
    const { index, host } = this.#journal
    // A handler may leave out what came before its checkpoint.
    const optional =
      host.lease.checkpoint === undefined ? new Set<string>() : index.beforeCheckpoint
    const isChecked = (name: string): boolean =>
      optional?.has(name) === false && !index.unused.has(name) && !index.cleanUps.has(name)
    for (const [name, call] of index.calls)
      if (name.startsWith(questionPrefix)) {
        this.#questions = Math.max(this.#questions, Number(name.slice(questionPrefix.length)) || 0)
        this.#isAsking = call.outcome === undefined
      } else if (counts(call) && isChecked(name)) this.#unreached.set(name, call.firstIndex)
  }

  /** Call it before a checkpoint is saved. Later runs then check the calls that follow it. */
  noteCheckpoint(): void {
    const { called } = this.#journal
    if (this.#notedCalls === called.size) return
    this.#notedCalls = called.size
    void this.#journal.append(checkpointNote())
  }

  /** Call it before the first call of a run with a checkpoint. A job without calls needs no journal for its checkpoints. */
  noteEarlierCheckpoint(): void {
    const { index, host } = this.#journal
    if (index.calls.size === 0 && host.lease.journal !== undefined)
      void this.#journal.append(checkpointNote())
  }

  /** Call it before the run sleeps or waits for a retry. True if that ends a trial. */
  refusesSleep(): boolean {
    const isRefused = this.#journal.host.lease.isTrial === true && !this.isComplete
    if (isRefused) this.#refuse(this.#reason('goes to sleep'))
    return isRefused
  }

  /** The handler has ended its job for good. It may not before it has come to all stored calls. */
  async checkRefusal(message: string): Promise<void> {
    if (this.waitsForFit && !this.isComplete && !this.isEnding)
      await this.ask(`${this.#reason('has refused the job')}: ${message}`)
  }

  /** Returns whether the handler has now come to all stored calls. */
  reach(name: string): boolean {
    return this.#unreached.delete(name) && this.#unreached.size === 0
  }

  unreachedIndexOf(name: string): number | undefined {
    return this.#unreached.get(name)
  }

  /** Undefined if the call may proceed. */
  hold(kind: CallKind, name: string): OpenCall | undefined {
    const { index, host } = this.#journal
    const isHeld = (): boolean => host.lease.isTrial === true || this.isEnding || !this.isComplete
    if ((!isHeld() && !this.#isAsking) || index.outcomeOf(name) !== undefined) return undefined
    const call = index.calls.get(name)
    if (kind !== 'step' && (kind === 'child' ? call?.child : call) !== undefined) return undefined
    if (!isHeld()) return void this.withdrawQuestion()
    return { isOpen: true, isNew: true, untilMs: () => Infinity, hasNews: () => !isHeld() }
  }

  /** The code of this run fits, so no person has to decide. */
  withdrawQuestion(): void {
    if (!this.#isAsking) return
    this.#isAsking = false
    const fault = {
      code: 'JOB_CANCELLED',
      message: 'a worker whose code fits has the job',
    } as const
    const outcome = { ...blankOutcome, call: 'receive', order: 0, fault } as const
    void this.#journal.append(outcomeEntry(`${questionPrefix}${this.#questions}`, outcome))
  }

  /** The handler would begin `next`, or else return, although it has not come to all stored calls. */
  async reportUnreached(next: string | undefined): Promise<void> {
    const reason = this.#reason(next === undefined ? 'has returned' : `would begin "${next}"`)
    if (this.waitsForFit) await this.ask(reason, [...this.#unreached.keys()])
    else this.#refuse(reason)
  }

  /** Ends the run. With `unreached`, a person can let the job continue without those calls. */
  async ask(reason: string, unreached?: readonly string[]): Promise<void> {
    const journal = this.#journal
    const { terms, host, index } = journal
    this.isEnding = true
    const name = `${questionPrefix}${this.#questions + (this.#isAsking ? 0 : 1)}`
    const risk = unreached ? ' If it continues, a step that was only renamed runs again.' : ''
    const question = `The code of "${terms.queue}" does not fit this job: ${reason}.${risk}`
    const choices = unreached === undefined ? ['fail'] : ['continue', 'fail']
    const facts = { queue: terms.queue, job: host.lease.id, reason }
    if (!this.#isAsking) terms.logger.log('warn', 'job-code-changed', facts)
    const found = await this.#waits.receive(name, { question, choices })()
    if (found === 'run' || 'isOpen' in found) {
      const waitedMs = Math.ceil(journal.nowMs - (index.calls.get(name)?.firstMs ?? journal.nowMs))
      const delayMs = Math.min(Math.max(waitedMs, changedCodeMs.first), changedCodeMs.max)
      this.#sleep({ delayMs, messages: [name] }, changed + reason)
    } else if (unreached && decodeValue('message', found.value) === 'continue')
      this.#leaveOut(unreached)
    else this.#refuse(reason)
  }

  #reason(instead: string): string {
    const quoted = [...this.#unreached.keys()].slice(0, namedCallsMax).map((name) => `"${name}"`)
    const others = this.#unreached.size - quoted.length
    if (others > 0) quoted.push(`${others} more`)
    return `the handler ${instead} without coming to what the job has stored as ${quoted.join(', ')}`
  }

  #leaveOut(names: readonly string[]): void {
    void this.#journal.append(noteEntry('unused', 'myelin: unused', names))
    this.#sleep({ delayMs: 0, messages: [] }, undefined)
  }

  #sleep(until: Pick<Sleep, 'delayMs' | 'messages'>, remark: string | undefined): void {
    const { failures, host } = this.#journal
    this.isEnding = true
    void this.#journal.append(...failures.keepAll(host.lease.attempt))
    const sleep = { ...until, children: 0, isRetry: false }
    host.suspend({ sleep, remark, failure: undefined, isMisfit: true, isResumable: false })
  }

  #refuse(reason: string): void {
    this.isEnding = true
    this.#journal.host.interrupt('refused', jobError('JOB_CONFLICT', changed + reason))
  }
}

export function isChangedCode(error: string): boolean {
  return error.startsWith(changed)
}

function checkpointNote(): NewEntry {
  return noteEntry('checkpoint', 'myelin: checkpoint', undefined)
}

/** A step that has only begun or failed counts too, because it may have had its effect. */
function counts({ outcome, child, ask, deadlineMs, failures, start }: CallRecord): boolean {
  return (outcome ?? child ?? start ?? failures ?? ask ?? deadlineMs) !== undefined
}
