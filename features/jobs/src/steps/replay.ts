// The steps and waits of one run, for handlers in every language. It says what is stored and stores
// what is new, and never waits for the future: a call that cannot end now stays open, and is asked for
// again after news. Its caller hands out the outcomes in their order, and says when the handler is idle.

import { describeError } from '@myelin/base'
import type { JobOrder } from '../backend.ts'
import { hasCode, isMisfit, jobError } from '../errors.ts'
import type { Sleep } from '../journal.ts'
import * as limits from '../limits.ts'
import {
  type ChildOptions,
  checkOptions,
  type ReceiveOptions,
  type StepOptions,
  stepRules,
} from '../options.ts'
import { claimName, type Rival, refuseRival, requireJournal } from './call-checks.ts'
import type { CallKind } from './entries.ts'
import { JournalFit, type Unreached } from './journal-fit.ts'
import { JournalWatch } from './journal-watch.ts'
import { noteEntry } from './notes.ts'
import { ReplayedParts } from './replayed-parts.ts'
import {
  type Look,
  type OpenCall,
  type Outcome,
  type RunHost,
  RunJournal,
  type RunTerms,
} from './run-journal.ts'
import { StepCalls, type StepEnding } from './step-calls.ts'
import { delayOf, WaitCalls } from './wait-calls.ts'

/** An outcome, or that the step has to run now, or that the call has not ended. */
export type Decision = Outcome | 'run' | 'open'

export interface Verdict {
  /** Whether the job is dead at once. */
  readonly isLast: boolean
  readonly advice: string
}

/** What a handler in TypeScript needs of a `Replay`, which may be in another process. */
export interface StepReplay
  extends Pick<
    Replay,
    | 'onNews'
    | 'isCancelled'
    | 'lastOrder'
    | 'unreached'
    | 'indexOf'
    | 'knows'
    | 'begin'
    | 'finish'
    | 'postpone'
    | 'sleep'
    | 'receive'
    | 'again'
    | 'deliver'
    | 'observe'
    | 'suspend'
    | 'retryAfter'
    | 'stayAwake'
  > {
  readonly steps: Pick<StepCalls, 'attemptOf' | 'add'>
  /** `options` are those from which the terms are made. */
  child(
    name: string,
    terms: Omit<JobOrder, 'id' | 'keepMs'>,
    options: ChildOptions | undefined,
  ): Promise<Decision>
  due(): readonly string[] | Promise<readonly string[]>
  fail(error: unknown): unknown
}

/** A call that an earlier run has made. */
export interface EarlierCall {
  readonly name: string
  /** That of its first entry, if the handler has to come to it before it begins new work. */
  readonly firstIndex: number | undefined
  /** Set if it is all that the call would do. */
  readonly outcome: Outcome | undefined
}

interface Call {
  readonly look: Look
  /** Undefined while it is being looked at, and while its step runs. */
  open: OpenCall | undefined
  readonly rival?: Rival | undefined
}

export class Replay {
  readonly output: ReplayedParts
  readonly steps: StepCalls
  /** Called when open calls are `due`, or the job is cancelled. */
  onNews: (() => void) | undefined
  readonly #journal: RunJournal
  readonly #waits: WaitCalls
  readonly #fit: JournalFit
  /** Those that have not ended, in the order of their calls. */
  readonly #calls = new Map<string, Call>()
  #watch: JournalWatch | undefined
  #declaring: Promise<void> | undefined
  #hasSaved = false

  constructor(terms: RunTerms, host: RunHost) {
    const journal = new RunJournal(terms, host)
    this.#journal = journal
    this.output = new ReplayedParts(() => journal.host.reports, host.lease.checkpoint?.index ?? 0)
    this.steps = new StepCalls(journal, this.output)
    this.#waits = new WaitCalls(journal)
    this.#fit = new JournalFit(journal, this.#waits)
  }

  /** Whether the job was cancelled, and only cleans up. */
  get isCancelled(): boolean {
    return this.#journal.index.isCancelled
  }

  /** The order of the last outcome that is decided. */
  get lastOrder(): number {
    return this.#journal.index.lastOrder
  }

  /** Of its journal. */
  get bytes(): number {
    return this.#journal.bytes
  }

  get unreached(): Unreached | undefined {
    return this.#fit.unreached
  }

  /** The index of the entry with the outcome of this call, if an earlier run has stored one. */
  indexOf(name: string): number | undefined {
    return this.#journal.index.calls.get(name)?.outcomeIndex
  }

  /** Whether an earlier run has stored the outcome of this call, or an attempt. */
  knows(name: string): boolean {
    const { index } = this.#journal
    return index.outcomeOf(name) !== undefined || index.calls.has(name)
  }

  /** In the order of their first entries. */
  earlierCalls(): readonly EarlierCall[] {
    const { calls, unawaited } = this.#journal.index
    return Array.from(new Set([...calls.keys(), ...unawaited.keys()]), (name) => ({
      name,
      firstIndex: this.#fit.unreachedIndexOf(name),
      outcome: this.#plainOutcomeOf(name),
    }))
  }

  /** The handler has made this call, and has got the `outcome` of `earlierCalls`. */
  async noteReplayed(name: string): Promise<void> {
    const outcome = this.#plainOutcomeOf(name)
    if (outcome === undefined) throw jobError('JOB_INPUT', `"${name}" is no finished step or sleep`)
    claimName(this.#journal, outcome.call, name)
    await this.#enter(name, async () => outcome)
  }

  /** A wait or a child is checked again in each run, and a step may have parts to yield again. */
  #plainOutcomeOf(name: string): Outcome | undefined {
    const { calls, cleanUps } = this.#journal.index
    const { outcome } = calls.get(name) ?? {}
    if (outcome?.call !== 'step' && outcome?.call !== 'sleep') return undefined
    return outcome.fault || outcome.output || cleanUps.has(name) ? undefined : outcome
  }

  async load(): Promise<void> {
    const { lease, startMs } = this.#journal.host
    if (lease.journal !== undefined) await this.#journal.load(lease.journal, startMs)
    this.#fit.begin()
  }

  /** The handler has returned. If it has left out stored calls, this may end the run. */
  async checkEnd(): Promise<void> {
    if (this.#fit.isComplete || this.#fit.isEnding) return
    await this.#fit.reportUnreached(undefined).catch((error) => this.#interrupt(error))
  }

  /** The handler has thrown a `Refusal`. This may end the run. */
  async checkRefusal(message: string): Promise<void> {
    await this.#fit.checkRefusal(message).catch((error) => this.#interrupt(error))
  }

  /** Call it before a checkpoint is saved. */
  noteCheckpoint(): void {
    this.#hasSaved = true
    this.#fit.noteCheckpoint()
  }

  /** Goes on under the lease of a wake-up. After false, it is of no more use. */
  async resume(host: RunHost): Promise<boolean> {
    const journal = this.#journal
    const isRetried = host.lease.attempt !== journal.host.lease.attempt
    return !(isRetried && journal.failures.hasPending) && (await journal.moveTo(host))
  }

  /** Call it with whatever another method throws. A misuse would recur in each attempt, so it ends the job. */
  async fail(error: unknown): Promise<void> {
    if (!isMisfit(error) || !this.#fit.waitsForFit) this.#interrupt(error)
    else if (!this.#fit.isEnding)
      await this.#fit.ask(error.message).catch((other) => this.#interrupt(other))
  }

  #interrupt(error: unknown): void {
    const outcome = hasCode(error, 'JOB_INPUT') ? 'refused' : 'failed'
    const isOwn = hasCode(error, 'JOB_INPUT', 'JOB_PROTOCOL', 'JOB_FORBIDDEN')
    this.#journal.host.interrupt(
      outcome,
      isOwn ? error : jobError('JOB_LOST', describeError(error)),
    )
  }

  async begin(name: string, options: StepOptions | undefined): Promise<Decision> {
    claimName(this.#journal, 'step', name)
    if (options !== undefined) checkOptions('job.step', options, stepRules)
    return await this.#enter(name, this.steps.call(name, { ...options }))
  }

  async finish(name: string, ending: StepEnding): Promise<Decision> {
    return this.#settle(name, await this.steps.finish(name, ending))
  }

  /** The step has called `retryAfter`, and has unwound. */
  postpone(name: string): void {
    ;(this.#calls.get(name) as Call).open = this.steps.postpone(name)
  }

  /** The handler has cancelled a call that is open or running. That is stored as a caught failure is. */
  async abandon(name: string): Promise<void> {
    const [call, kind] = [this.#calls.get(name), this.#journal.called.get(name)]
    if (call === undefined || kind === undefined)
      throw jobError('JOB_INPUT', `no call "${name}" is open`)
    if (call.open === undefined) this.steps.postpone(name)
    this.#calls.delete(name)
    const fault = { code: 'JOB_CANCELLED', message: abandonmentOf(name) } as const
    const deciding = this.#journal.decide(kind, name, { fault })
    this.observe(name)
    await deciding
  }

  async sleep(name: string, time: number | Date): Promise<Decision> {
    claimName(this.#journal, 'sleep', name)
    return await this.#enter(name, this.#waits.sleep(name, time))
  }

  /** `delivered` is the number of outcomes that the handler has got so far. */
  async receive(
    name: string,
    options: ReceiveOptions | undefined,
    delivered: number,
  ): Promise<Decision> {
    claimName(this.#journal, 'receive', name)
    const look = this.#waits.receive(name, options ?? {})
    const isPlain = (options?.question ?? undefined) === undefined
    const rival = isPlain ? { type: options?.type ?? name, delivered } : undefined
    if (rival && this.#journal.index.outcomeOf(name) === undefined) refuseRival(this.#calls, rival)
    return await this.#enter(name, look, rival)
  }

  async child(name: string, terms: Omit<JobOrder, 'id' | 'keepMs'>): Promise<Decision> {
    claimName(this.#journal, 'child', name)
    return await this.#enter(name, this.#waits.child(name, terms))
  }

  /** The names of the open calls that may have ended, in the order of their calls. */
  due(): readonly string[] {
    const names: string[] = []
    for (const [name, { open }] of this.#calls)
      if (open && this.#isDue(name, open)) names.push(name)
    return names
  }

  async again(name: string): Promise<Decision> {
    const call = this.#calls.get(name)
    if (call?.open === undefined) throw jobError('JOB_INPUT', `no call "${name}" is open`)
    call.open = undefined
    return this.#settle(name, await call.look())
  }

  /** The handler gets this outcome now. It matters only for one with parts. */
  deliver(name: string): void {
    const output = this.#journal.index.outcomeOf(name)?.output
    if (output !== undefined) this.output.end(output)
  }

  /** The handler has got this failure, and awaits it. Call it once. */
  observe(name: string): void {
    this.#journal.failures.observe(name)
  }

  /** The handler goes on, so the failures that it has awaited are final. */
  storeCaught(): Promise<void> | undefined {
    return this.#journal.goOn()
  }

  /** Takes the calls whose failures the handler has thrown. Undefined unless another attempt would only throw them again. */
  verdictOn(failedCalls: readonly string[]): Verdict | undefined {
    const isIn = (names: ReadonlySet<string>): boolean => failedCalls.some((one) => names.has(one))
    if (this.isCancelled) return { isLast: true, advice: '' }
    const isLast = isIn(this.steps.spent)
    if (!isIn(this.#journal.failures.final)) return isLast ? { isLast, advice: '' } : undefined
    return { isLast, advice: '; the handler has gone on after that, so retry the job from a step' }
  }

  /** Ends the run until one of its open calls may be over. */
  suspend({ isResumable }: { readonly isResumable: boolean }): void {
    const journal = this.#journal
    const open = [...this.#calls].flatMap(([name, { open }]) => (open ? { ...open, name } : []))
    if (this.#fit.isEnding) return
    const next = this.#fit.isComplete ? undefined : open.find(({ isNew }) => isNew)
    if (next !== undefined)
      return void this.#fit.reportUnreached(next.name).catch((error) => this.#interrupt(error))
    if (this.#fit.refusesSleep()) return
    if (this.#fit.isComplete) this.#fit.withdrawQuestion()
    if (open.length === 0) throw jobError('JOB_INPUT', 'the job has no open wait')
    const cleanUp = open.some(({ isHeld }) => isHeld) ? journal.unreachedCleanUp : undefined
    if (cleanUp !== undefined) {
      const mend = 'retry the job from the step that it has undone'
      throw jobError(
        'JOB_INPUT',
        `the step "${cleanUp}" has cleaned up in an earlier run, and the handler would go on before it; ${mend}`,
      )
    }
    const untilMs = open.reduce((least, call) => Math.min(least, call.untilMs()), Infinity)
    const messages = [...new Set(open.flatMap(({ type }) => type ?? []))]
    const children = open.filter(({ isChild }) => isChild).length
    const isDue = open.some((call) => this.#isDue(call.name, call))
    const leftMs = isDue ? 0 : Math.max(0, Math.ceil(untilMs - journal.nowMs))
    const keptMs = messages.length > 0 ? limits.skippedWaitMs : 0
    // The backend skips the time of a tree (keeper/tree-time.ts).
    const isInTree = children > 0 || journal.host.lease.hasParent
    const skips = journal.terms.skipsTime && !isInTree && !this.steps.isLimited
    const skippedMs = skips && leftMs < Infinity ? Math.max(0, leftMs - keptMs) : 0
    if (skippedMs > 0) void journal.append(noteEntry('skip', 'skip', skippedMs))
    const delayMs = leftMs === Infinity ? undefined : Math.min(leftMs - skippedMs, limits.spanMsMax)
    const sleep = { delayMs, messages: messages.slice(0, limits.awaitedTypesMax), children }
    this.#endRun({ ...sleep, isRetry: false }, 'keepAll', isResumable)
  }

  /** If only steps have asked for it, it is no answer to the failures that the handler has caught. */
  retryAfter(
    givenMs: number,
    terms: { readonly isOfSteps: boolean; readonly isResumable: boolean },
  ): void {
    requireJournal(this.#journal)
    if (this.#fit.isEnding || this.#fit.refusesSleep()) return
    const checkedMs = delayOf('a retry', givenMs, limits.retryAfterMsMax)
    const delayMs = this.#journal.terms.skipsTime ? 0 : checkedMs
    const { isOfSteps, isResumable } = terms
    const sleep = { delayMs, messages: [], children: 0, isRetry: true }
    this.#endRun(sleep, isOfSteps ? 'keepAll' : 'dropAll', isOfSteps && isResumable)
  }

  /** The handler stays awake without a running step, so its open calls need news. */
  stayAwake(): void {
    if (this.#calls.values().some(({ open }) => open)) this.#startWatching()
  }

  /** The run has ended or sleeps. */
  stopWatching(): void {
    this.#watch?.stop()
    this.#watch = undefined
  }

  #endRun(sleep: Sleep, failures: 'keepAll' | 'dropAll', mayResume: boolean): void {
    const journal = this.#journal
    const { steps } = this
    void journal.append(...journal.failures[failures](journal.host.lease.attempt))
    const isWaiting = this.#calls.values().some(({ open }) => open?.isStep)
    const remark = (isWaiting ? steps.remark : undefined) ?? this.#waits.remark
    const failure = isWaiting && !sleep.isRetry ? steps.pendingFailure : undefined
    const isResumable =
      mayResume &&
      this.#journal.called.size >= limits.keptCallsMin &&
      this.#calls.values().every(({ open }) => open !== undefined && !open.needsRestart)
    steps.pendingFailure = undefined
    this.stopWatching()
    journal.host.suspend({ sleep, remark, failure, isResumable })
  }

  #isDue(name: string, open: OpenCall): boolean {
    const { index, knownMs } = this.#journal
    if (open.needsRestart) return false
    if (index.outcomeOf(name) !== undefined || (index.isCancelled && !open.isCleanUp)) return true
    return open.untilMs() <= knownMs || open.hasNews?.() === true
  }

  async #enter(name: string, given: Look, rival?: Call['rival']): Promise<Decision> {
    const journal = this.#journal
    const kind = journal.called.get(name) as CallKind
    const look: Look = () => {
      const held = this.#fit.hold(kind, name)
      return held === undefined ? given() : Promise.resolve(held)
    }
    const hasCheckpoint = this.#hasSaved || journal.host.lease.checkpoint !== undefined
    if (hasCheckpoint && journal.called.size === 1) this.#fit.noteEarlierCheckpoint()
    this.#calls.set(name, { look, open: undefined, rival })
    if (this.#fit.reach(name) || journal.index.cleanUps.has(name)) this.onNews?.()
    if (journal.terms.cleansUp && !journal.index.cleansUp) {
      this.#declaring ??= journal.append(noteEntry('cleans-up', 'clean-up', undefined))
      await this.#declaring
    }
    return this.#settle(name, await look())
  }

  #settle(name: string, found: Awaited<ReturnType<Look>>): Decision {
    if (found !== 'run' && !('isOpen' in found)) {
      this.#calls.delete(name)
      const { index, failures } = this.#journal
      const { outcome, failures: attempts } = (found.fault && index.calls.get(name)) ?? {}
      if (outcome?.fault) failures.final.add(name)
      const isCancellation =
        outcome?.fault?.code === 'JOB_CANCELLED' && outcome.source === undefined
      if (outcome?.fault && (isCancellation || attempts?.at(-1)?.isLast)) this.steps.spent.add(name)
      if (this.#journal.terms.cleansUp) this.#listen(name, undefined)
      return found
    }
    if (found !== 'run') (this.#calls.get(name) as Call).open = found
    this.#listen(name, found === 'run' ? undefined : found)
    return found === 'run' ? 'run' : 'open'
  }

  /** A run without a running step goes to sleep at once, and is woken by its backend. */
  #listen(name: string, opened: OpenCall | undefined): void {
    const { onNews } = this
    if (onNews === undefined) return
    if (opened !== undefined && this.#isDue(name, opened)) onNews()
    if (this.#watch !== undefined) return void this.#watch.update(this.#timeOf(opened))
    const isAnyOpen = (): boolean => this.#calls.values().some(({ open }) => open)
    if (this.#hearsCancellation || (this.steps.isAnyRunning && isAnyOpen())) this.#startWatching()
  }

  get #hearsCancellation(): boolean {
    return this.#journal.terms.cleansUp === true && !this.isCancelled
  }

  #startWatching(): void {
    const journal = this.#journal
    const { onNews } = this
    if (onNews === undefined || this.#watch !== undefined) return
    const open = () => this.#calls.values().flatMap(({ open }) => (open ? [open] : []))
    this.#watch = new JournalWatch({
      journal,
      untilMs: () => open().reduce((least, call) => Math.min(least, this.#timeOf(call)), Infinity),
      listens: () => this.#hearsCancellation || open().some(({ type, isChild }) => type ?? isChild),
      heard: onNews,
      failed: (error) => hasCode(error, 'JOB_PROTOCOL') && this.#interrupt(error),
    })
    this.#watch.update()
  }

  /** A time that the run knows to have passed needs no further look at the backend. */
  #timeOf(open: OpenCall | undefined): number {
    const untilMs = open === undefined || open.needsRestart ? Infinity : open.untilMs()
    return untilMs > this.#journal.knownMs ? untilMs : Infinity
  }
}

export function abandonmentOf(name: string): string {
  return `the handler has cancelled "${name}"`
}
