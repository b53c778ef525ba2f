// The steps and waits of one run, for handlers in every language. It says what is stored and stores
// what is new, and never waits for the future: a wait is decided by the journal and the time as they were
// when the run began. Its caller hands out the outcomes in their order, and says when the handler is idle.

import { type Clock, describeError, emptyBytes } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import type { AttemptReports } from '../attempt-reports.ts'
import type { JobOrder, Lease, NewEntry, Sleep } from '../backend.ts'
import { hasCode, type JobError, jobError } from '../errors.ts'
import * as limits from '../limits.ts'
import { check, checkOptions, type ReceiveOptions, receiveRules, stepName } from '../options.ts'
import { taskDigest } from '../result-proof.ts'
import { encodeField } from '../rpc/fields.ts'
import { encodeValue } from '../values.ts'
import {
  type CallKind,
  childStartField,
  type Output,
  type StoredOutcome,
  timerField,
} from './entries.ts'
import { Inbox } from './inbox.ts'
import { JournalIndex } from './journal-index.ts'
import { ReplayedParts } from './replayed-parts.ts'
import { outcomeEntry, RunFailures } from './run-failures.ts'

export interface Answer {
  /** Whether the wait names its sender. */
  readonly isNamed: boolean
  /** Whether a keeper has admitted the sender to a session, or an earlier attempt has taken the message. */
  readonly wasAdmitted: boolean
}

export interface ReplayParts {
  readonly queue: string
  readonly lease: Lease
  readonly reports: AttemptReports
  readonly clock: Clock
  /** When the lease arrived, by the monotonic clock. */
  readonly startMs: number
  readonly trace: string | undefined
  /** `isNamed` says that the sender is in the option `from` of the wait. */
  mayAnswer(sender: AgentId, wait: Answer): boolean
  /** Ends the run, whatever its handler catches. So does the next. */
  interrupt(outcome: 'failed' | 'refused', reason: JobError): void
  suspend(sleep: Sleep, remark: string | undefined): void
}

export interface Outcome extends StoredOutcome {
  /** The sender of a message. */
  readonly from?: AgentId
}

export type StepEnding =
  | { readonly result: unknown }
  | { readonly error: string; readonly isRefusal: boolean }

interface OpenWait {
  readonly untilMs: number
  readonly type?: string
  readonly delivered?: number
  readonly isChild?: boolean
}

const blank = {
  value: emptyBytes,
  fault: undefined,
  isRefusal: false,
  source: undefined,
  output: undefined,
}

export class Replay {
  readonly output: ReplayedParts
  readonly #parts: ReplayParts
  readonly #journal = new JournalIndex()
  readonly #names = new Set<string>()
  readonly #running = new Map<string, { parts: Output['parts'][number][]; bytes: number }>()
  readonly #open = new Map<string, OpenWait>()
  readonly #failures = new RunFailures(this.#journal.unawaited)
  #inbox: Inbox | undefined
  #turn: Promise<unknown> = Promise.resolve()
  #stored: Promise<void> = Promise.resolve()

  constructor(parts: ReplayParts) {
    this.#parts = parts
    this.output = new ReplayedParts(parts.reports, parts.lease.checkpoint?.index ?? 0)
  }

  async load(): Promise<void> {
    const { lease, reports } = this.#parts
    if (lease.journal === undefined) return
    await this.#journal.load({ ...lease.journal, attempt: lease.attempt }, (index) =>
      reports.insist(() => lease.entries(index)),
    )
  }

  /** Call it with whatever another method throws. A misuse would recur in each attempt, so it ends the job. */
  fail(error: unknown): void {
    const outcome = hasCode(error, 'JOB_INPUT') ? 'refused' : 'failed'
    const isOwn = hasCode(error, 'JOB_INPUT', 'JOB_PROTOCOL', 'JOB_FORBIDDEN')
    this.#parts.interrupt(outcome, isOwn ? error : jobError('JOB_LOST', describeError(error)))
  }

  /** Undefined if the step has to run. */
  async begin(name: string): Promise<Outcome | undefined> {
    const outcome = this.#claim('step', name)
    if (outcome?.output !== undefined) this.output.begin(outcome.output)
    if (outcome !== undefined) return outcome
    this.#running.set(name, { parts: [], bytes: 0 })
    await this.storeCaught()
    return undefined
  }

  /** Takes a part of a running step. */
  async add(name: string, part: unknown): Promise<void> {
    const { reports } = this.#parts
    const value = encodeValue('part', part)
    const parts = this.#grow(name, value.length + limits.stepPartBytes)
    this.output.flush()
    parts.push({ index: reports.nextIndex, value })
    reports.add(value)
    if (reports.isFull) await reports.room()
  }

  async finish(name: string, ending: StepEnding): Promise<Outcome> {
    const { lease, reports } = this.#parts
    const value = 'result' in ending ? encodeValue('step result', ending.result) : emptyBytes
    const parts = this.#grow(name, value.length)
    const { checkpointAt } = reports
    const output = parts.length === 0 ? undefined : { fence: lease.fence, checkpointAt, parts }
    this.#running.delete(name)
    if ('result' in ending) return await this.#decide('step', name, { value, output })
    const { error, isRefusal } = ending
    const text = isRefusal ? error : `the step "${name}" has failed: ${error}`
    const message = text.slice(0, limits.reasonLengthMax).toWellFormed()
    return await this.#decide('step', name, {
      fault: { code: 'JOB_STEP', message },
      isRefusal,
      output,
    })
  }

  /** Undefined while the wait is open, as for the next two. */
  async sleep(name: string, time: number | Date): Promise<Outcome | undefined> {
    const outcome = this.#claim('sleep', name)
    if (outcome !== undefined) return outcome
    if (time instanceof Date && Number.isNaN(time.getTime()))
      throw jobError('JOB_INPUT', `the sleep "${name}" has an invalid Date`)
    const delayMs = time instanceof Date ? time.getTime() - this.#nowMs : time
    const checkedMs = delayOf('a sleep', delayMs, limits.spanMsMax)
    if (this.#isOver(name)) return await this.#decide('sleep', name, await this.#inTurn(() => ({})))
    return void this.#open.set(name, { untilMs: await this.#deadline(name, checkedMs) })
  }

  /** `delivered` is the number of outcomes that the handler has got so far. */
  async receive(
    name: string,
    options: ReceiveOptions | undefined,
    delivered: number,
  ): Promise<Outcome | undefined> {
    let outcome = this.#claim('receive', name)
    checkOptions('job.receive', options ?? {}, receiveRules)
    const { type = name, from, timeoutMs } = options ?? {}
    const wanted = {
      type,
      hasSenders: from !== undefined,
      accepts: (sender: AgentId) => this.#accepts(sender, from, outcome !== undefined),
    }
    const inbox = this.#openInbox()
    if (outcome === undefined) {
      this.#refuseRival(type, delivered)
      const deadlineMs = this.#journal.deadlines.get(name) ?? Infinity
      const source = await this.#inTurn(() => inbox.next(name, wanted, deadlineMs))
      if (source === undefined && !this.#isOver(name))
        return void this.#open.set(name, {
          type,
          delivered,
          untilMs: await this.#deadline(name, timeoutMs),
        })
      outcome = await this.#decide('receive', name, { source })
    }
    // Only its order and its source are taken from the store.
    const bare = { ...blank, call: outcome.call, order: outcome.order }
    if (outcome.source === undefined && timeoutMs !== undefined) return bare
    const message = await inbox.take(name, wanted, outcome.source ?? -1)
    if (message !== undefined) return { ...bare, value: message.value, from: message.from }
    const why = inbox.refusal ?? 'another wait has its message'
    throw jobError('JOB_FORBIDDEN', `the wait "${name}" cannot be replayed: ${why}`)
  }

  async child(name: string, terms: Omit<JobOrder, 'id' | 'keepMs'>): Promise<Outcome | undefined> {
    const outcome = this.#claim('child', name)
    const source = outcome?.source ?? this.#journal.children.get(name)
    if (source !== undefined) {
      const end = this.#journal.childEnd(source)
      const { value, fault } = end
      const { lease, reports } = this.#parts
      const verify = async (): Promise<void> => {
        if (fault === undefined) await lease.checkChild?.({ ...end, name, queue: terms.queue })
      }
      await this.#inTurn(() => reports.insist(verify))
      const { order } = outcome ?? (await this.#decide('child', name, { source, fault }))
      return { ...blank, call: 'child', order, value, fault }
    }
    if (!this.#journal.children.has(name)) {
      const { lease, trace } = this.#parts
      const order = { ...terms, id: lease.id, keepMs: limits.keepMsMin, trace }
      const data = encodeField(childStartField, { order, proof: undefined })
      await this.#append(...this.#failures.takeCaught(), { kind: 'child', name, data })
    }
    return void this.#open.set(name, { untilMs: Infinity, isChild: true })
  }

  /** The handler gets this outcome now. It matters only for one with parts. */
  deliver(name: string): void {
    const output = this.#journal.outcomeOf(name)?.output
    if (output !== undefined) this.output.end(output)
  }

  /** The handler has got this failure, and awaits it. Call it once. */
  observe(name: string): void {
    this.#failures.observe(name)
  }

  /** The handler goes on, so the failures that it has awaited are final. */
  storeCaught(): Promise<void> | undefined {
    const caught = this.#failures.takeCaught()
    return caught.length === 0 ? undefined : this.#append(...caught)
  }

  /** Ends the run until one of its open waits may be over. */
  suspend(): void {
    const open = [...this.#open.values()]
    if (open.length === 0) throw jobError('JOB_INPUT', 'the job has no open wait')
    const untilMs = Math.min(
      this.#inbox?.recheckMs(this.#nowMs) ?? Infinity,
      ...open.map((wait) => wait.untilMs),
    )
    const leftMs = Math.min(Math.max(0, Math.ceil(untilMs - this.#nowMs)), limits.spanMsMax)
    const sleep = {
      delayMs: untilMs === Infinity ? undefined : leftMs,
      messages: [...new Set(open.flatMap(({ type }) => type ?? []))].slice(
        0,
        limits.awaitedTypesMax,
      ),
      children: open.filter(({ isChild }) => isChild).length,
      isRetry: false,
    }
    this.#endRun(sleep, 'keepAll', this.#inbox?.refusal)
  }

  /** If only steps have asked for it, it is no answer to the failures that the handler has caught. */
  retryAfter(givenMs: number, { isOfSteps }: { readonly isOfSteps: boolean }): void {
    this.#requireJournal()
    const delayMs = delayOf('a retry', givenMs, limits.retryAfterMsMax)
    this.#endRun(
      { delayMs, messages: [], children: 0, isRetry: true },
      isOfSteps ? 'keepAll' : 'dropAll',
    )
  }

  /** The time of the backend, or a little less. */
  get #nowMs(): number {
    const { lease, clock, startMs } = this.#parts
    return (lease.journal?.nowMs ?? 0) + clock.monotonicMs() - startMs
  }

  #endRun(sleep: Sleep, failures: 'keepAll' | 'dropAll', remark?: string): void {
    const entries = this.#failures[failures](this.#parts.lease.attempt)
    if (entries.length > 0) void this.#append(...entries)
    this.#parts.suspend(sleep, remark)
  }

  #requireJournal(): void {
    if (this.#parts.lease.journal === undefined)
      throw jobError(
        'JOB_INPUT',
        'the keeper of the queue knows no steps or waits; upgrade it to 0.3.0',
      )
  }

  #claim(call: CallKind, name: string): StoredOutcome | undefined {
    this.#requireJournal()
    check('the name of a step or wait', stepName, name)
    const outcome = this.#journal.outcomeOf(name)
    if (this.#names.has(name) || (outcome?.call ?? call) !== call)
      throw jobError('JOB_INPUT', `the name "${name}" is used twice; in a loop, add a number to it`)
    if (this.#names.add(name).size > limits.stepsMax)
      throw jobError('JOB_INPUT', `it has more than ${limits.stepsMax} steps and waits`)
    return outcome
  }

  /** A wait that the handler has left behind, as in a lost race, would swallow the next message. */
  #refuseRival(type: string, delivered: number): void {
    for (const [name, wait] of this.#open)
      if (wait.type === type && wait.delivered !== delivered) {
        const mend = 'give it a timeout in place of a race, or use another type'
        throw jobError(
          'JOB_INPUT',
          `the wait "${name}" is still open, and would take the next message "${type}"; ${mend}`,
        )
      }
  }

  /** Waits that are over together end in the order of their calls, however long their checks take. */
  #inTurn<Value>(look: () => Value | Promise<Value>): Promise<Value> {
    const looking = this.#turn.then(look)
    this.#turn = looking.catch(() => {})
    return looking
  }

  #grow(name: string, bytes: number): Output['parts'][number][] {
    const step = this.#running.get(name)
    if (step === undefined) throw jobError('JOB_INPUT', 'that step is not running')
    step.bytes += bytes
    if (step.bytes <= limits.stepBytesMax) return step.parts
    const message = `the result and parts of the step "${name}" exceed ${limits.stepBytesMax} bytes`
    throw jobError('JOB_INPUT', message)
  }

  /** Resolves in the order of its calls. */
  async #decide(call: CallKind, name: string, facts: Partial<StoredOutcome>): Promise<Outcome> {
    const outcome = { ...blank, ...facts, call, order: ++this.#journal.lastOrder }
    if (outcome.fault !== undefined) this.#failures.add(name, outcome)
    else
      void this.#append(
        ...(call === 'step' ? [] : this.#failures.takeCaught()),
        outcomeEntry(name, outcome),
      )
    await this.#stored
    return outcome
  }

  async #deadline(name: string, delayMs: number | undefined): Promise<number> {
    const known = this.#journal.deadlines.get(name)
    if (known !== undefined || delayMs === undefined) return known ?? Infinity
    await this.#append({ kind: 'timer', name, data: encodeField(timerField, delayMs) })
    return this.#nowMs + delayMs
  }

  #isOver(name: string): boolean {
    return (
      (this.#journal.deadlines.get(name) ?? Infinity) <= (this.#parts.lease.journal?.nowMs ?? 0)
    )
  }

  #append(...entries: readonly NewEntry[]): Promise<void> {
    this.#stored = this.#parts.reports.append(entries)
    // The attempt learns of a refusal by itself.
    this.#stored.catch(() => {})
    return this.#stored
  }

  #openInbox(): Inbox {
    const { queue, lease } = this.#parts
    const { entries, received } = this.#journal
    this.#inbox ??= new Inbox(
      { id: lease.id, task: taskDigest(queue, lease.input) },
      entries,
      received,
    )
    return this.#inbox
  }

  async #accepts(
    sender: AgentId,
    from: ReceiveOptions['from'],
    isTaken: boolean,
  ): Promise<boolean> {
    const { lease, reports, mayAnswer } = this.#parts
    if (from?.includes(sender) === false) return false
    const wasAdmitted = isTaken || lease.admits === undefined
    const isAllowed = (): boolean => mayAnswer(sender, { isNamed: from !== undefined, wasAdmitted })
    return await reports.insist(
      async () => (await lease.admits?.(sender, isAllowed)) ?? isAllowed(),
    )
  }
}

/** A time in the past is no delay. */
function delayOf(what: string, delayMs: unknown, maxMs: number): number {
  if (typeof delayMs === 'number' && delayMs <= maxMs) return Math.max(0, Math.ceil(delayMs))
  const days = maxMs / 86_400_000
  const most = days === 1 ? '1 day' : `${days} days`
  throw jobError('JOB_INPUT', `the delay of ${what} must be a number, and at most ${most}`)
}
