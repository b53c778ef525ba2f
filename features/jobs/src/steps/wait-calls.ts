// The sleeps, waits for messages and children of one run, and whether each has ended.

import { emptyBytes, isDate } from '@myelin/base'
import type { JobOrder, Lease } from '../backend.ts'
import { asMisfit, hasCode, type JobError, jobError } from '../errors.ts'
import type { NewEntry } from '../journal.ts'
import * as limits from '../limits.ts'
import { checkOptions, type ReceiveOptions, receiveRules } from '../options.ts'
import { signerKeyOf, taskDigest } from '../result-proof.ts'
import { encodeField } from '../rpc/fields.ts'
import { encodeValue, replayedValue } from '../values.ts'
import { blankOutcome, childStartField, type StoredOutcome, timerField } from './entries.ts'
import { Inbox, type Wanted } from './inbox.ts'
import { noteEntry } from './notes.ts'
import type { Look, Outcome, RunJournal } from './run-journal.ts'
import { acceptsSender } from './senders.ts'
import { questionDigest, type VerifiedMessage } from './signed-message.ts'

interface Receiving extends Wanted, Pick<ReceiveOptions, 'from' | 'timeoutMs'> {
  /** When the newest message was stored whose sender has lacked the right. */
  refusedMs: number | undefined
  readonly aside: Set<number>
}

/** The deadline of a wait, which is stored when the wait first opens. */
interface Deadline {
  open(...entries: readonly NewEntry[]): Promise<void>
  untilMs(): number
  isOver(): boolean
}

export class WaitCalls {
  /** Why the last message that fitted an open wait was left aside. */
  remark: string | undefined
  readonly #journal: RunJournal
  #openedInbox: Inbox | undefined

  constructor(journal: RunJournal) {
    this.#journal = journal
  }

  sleep(name: string, time: number | Date): Look {
    const journal = this.#journal
    const { index } = journal
    const deadline = this.#deadline(name, () => {
      if (isDate(time) && Number.isNaN(time.getTime()))
        throw jobError('JOB_INPUT', `the sleep "${name}" has an invalid Date`)
      const delayMs = isDate(time) ? time.getTime() - journal.nowMs - index.skippedMs : time
      return delayOf('a sleep', delayMs, limits.spanMsMax)
    })
    return async () => {
      const outcome = index.outcomeOf(name)
      if (outcome !== undefined) return outcome
      if (index.isCancelled) return await journal.decideCancelled('sleep', name)
      if (deadline.isOver())
        return await journal.decide('sleep', name, await journal.inTurn(() => ({})))
      await deadline.open()
      return { isOpen: true, untilMs: deadline.untilMs }
    }
  }

  receive(name: string, options: ReceiveOptions = {}): Look {
    checkOptions('job.receive', options, receiveRules)
    const journal = this.#journal
    const { index } = journal
    const { type = name, from, timeoutMs } = options
    const choices = options.choices && [...options.choices]
    const given = options.question ?? undefined
    const isKnown = index.outcomeOf(name) !== undefined || index.calls.has(name)
    const question = encodeValue('question', isKnown ? replayedValue(given) : given)
    const wait: Receiving = {
      name,
      type,
      question,
      choices,
      from,
      timeoutMs,
      refusedMs: undefined,
      aside: new Set(),
    }
    const deadline = this.#deadline(name, () => timeoutMs)
    let isAsked = false
    return async () => {
      const outcome = index.outcomeOf(name)
      if (outcome !== undefined) return await this.#replay(wait, outcome)
      if (index.isCancelled) return await journal.decideCancelled('receive', name)
      const [seen, isOver] = [index.messages.length, deadline.isOver()]
      const source = await journal.inTurn(() => this.#next(wait))
      if (source !== undefined || isOver) {
        const { value = emptyBytes, from } = this.#inbox.at(source ?? -1) ?? {}
        const ended = await journal.decide('receive', name, { source })
        return { ...ended, value, ...(from && { from }) }
      }
      const asks = isAsked || this.#isAsked(wait) ? [] : askEntries(wait)
      isAsked = true
      await deadline.open(...asks)
      // Another worker or a new role may accept a message that was refused, so it looks again after pauses that double.
      const { refusedMs } = wait
      const recheckMs =
        refusedMs && journal.nowMs + Math.max(limits.recheckMsMin, journal.nowMs - refusedMs)
      const untilMs = (): number => Math.min(deadline.untilMs(), recheckMs ?? Infinity)
      return { isOpen: true, type, untilMs, hasNews: () => index.messages.length > seen }
    }
  }

  child(name: string, terms: Omit<JobOrder, 'id' | 'keepMs'>): Look {
    const journal = this.#journal
    const { index } = journal
    const { queue } = terms
    const endOf = (): number | undefined => index.calls.get(name)?.child?.end
    // The input is let go of once the child has started.
    let unstarted: typeof terms | undefined = terms
    return async () => {
      const outcome = index.outcomeOf(name)
      const source = outcome?.source ?? endOf()
      if (source !== undefined) {
        const { value, fault } = index.childEnd(source)
        await journal.inTurn(() => (fault ? undefined : this.#checkChild(name, queue, source)))
        const { order } = outcome ?? (await journal.decide('child', name, { source, fault }))
        return { ...blankOutcome, call: 'child', order, value, fault }
      }
      if (isCancellation(outcome)) return outcome
      if (index.isCancelled) return await journal.decideCancelled('child', name)
      if (unstarted !== undefined && index.calls.get(name)?.child === undefined) {
        const held = journal.heldBack()
        if (held !== undefined) return held
        const { lease } = journal.host
        const trace =
          lease.mayTrace?.() === false ? undefined : (unstarted.trace ?? journal.host.trace)
        const order = { ...unstarted, id: lease.id, keepMs: limits.keepMsMin, trace }
        const data = encodeField(childStartField, { order, proof: undefined })
        await journal.goOn({ kind: 'child', name: index.childName(name), data })
      }
      unstarted = undefined
      const hasNews = (): boolean => endOf() !== undefined
      return { isOpen: true, isChild: true, untilMs: () => Infinity, hasNews }
    }
  }

  get #inbox(): Inbox {
    const { terms, host, index } = this.#journal
    const { id, input } = host.lease
    this.#openedInbox ??= new Inbox({ id, task: taskDigest(terms.queue, input) }, index)
    return this.#openedInbox
  }

  #deadline(name: string, delayMs: () => number | undefined): Deadline {
    const journal = this.#journal
    const storedMs = (): number | undefined => journal.index.calls.get(name)?.deadlineMs
    let expectedMs: number | undefined
    return {
      open: async (...others) => {
        const givenMs = (storedMs() ?? expectedMs) === undefined ? delayMs() : undefined
        const timers: readonly NewEntry[] =
          givenMs === undefined
            ? []
            : [{ kind: 'timer', name, data: encodeField(timerField, givenMs) }]
        if (timers.length + others.length > 0) await journal.goOn(...timers, ...others)
        if (givenMs !== undefined) expectedMs = journal.nowMs + givenMs
      },
      untilMs: () => storedMs() ?? expectedMs ?? Infinity,
      isOver: () => (storedMs() ?? Infinity) <= journal.knownMs,
    }
  }

  #isAsked({ name, type, question, from, choices }: Receiving): boolean {
    const { ask } = this.#journal.index.calls.get(name) ?? {}
    const isSame =
      ask?.type === type &&
      JSON.stringify([ask.from, ask.choices]) === JSON.stringify([from, choices])
    return isSame && questionDigest(ask.question) === questionDigest(question)
  }

  /** Takes the oldest message that counts, and returns its index. */
  async #next(wait: Receiving): Promise<number | undefined> {
    const { index } = this.#journal
    const inbox = this.#inbox
    for (const at of inbox.candidates(wait)) {
      const fault = inbox.misfit(wait, at)
      const message = inbox.at(at) as VerifiedMessage
      if (fault === undefined && (await this.#accepts(wait, at, false))) {
        inbox.take(message, wait.name)
        this.remark = undefined
        return at
      }
      this.remark = `a message "${wait.type}" ${fault ?? refusalOf(wait, message, this.#journal.host.lease)}`
      if (fault !== undefined) continue
      wait.refusedMs = Math.max(wait.refusedMs ?? 0, index.entries[at]?.atMs ?? 0)
      // So that the next answer is not refused as a second one.
      if (!wait.aside.has(at) && !index.calls.get(wait.name)?.aside?.has(at))
        void this.#journal.append(noteEntry('aside', wait.name, at))
      wait.aside.add(at)
    }
    return undefined
  }

  /** Only the order and the source of the outcome are taken from the store. */
  async #replay(wait: Receiving, outcome: StoredOutcome): Promise<Outcome> {
    const { call, order, source } = outcome
    const bare = { ...blankOutcome, call, order }
    if (isCancellation(outcome)) return { ...bare, fault: outcome.fault }
    if (source === undefined && wait.timeoutMs !== undefined) return bare
    if (source === undefined) throw misfit(wait, 'it has timed out, and now has no timeout')
    const inbox = this.#inbox
    const fault = inbox.misfit(wait, source)
    if (fault !== undefined) throw misfit(wait, `its message ${fault}`)
    const message = inbox.at(source) as VerifiedMessage
    if (!inbox.isFree(message, wait.name)) throw misfit(wait, 'another wait has its message')
    inbox.take(message, wait.name)
    if (await this.#accepts(wait, source, true))
      return { ...bare, value: message.value, from: message.from }
    const why = `a message "${wait.type}" ${refusalOf(wait, message, this.#journal.host.lease)}`
    // A sender that has lost its right says nothing about the code.
    throw wait.from?.includes(message.from) === false ? misfit(wait, why) : unreplayable(wait, why)
  }

  async #accepts({ from }: Receiving, at: number, isTaken: boolean): Promise<boolean> {
    const journal = this.#journal
    const sender = (this.#inbox.at(at) as VerifiedMessage).from
    if (from?.includes(sender) === false) return false
    const { pass, certificate } = journal.index.senderFacts(at)
    const isNamed = from !== undefined
    const accepts = (wasTaken: boolean): Promise<boolean> =>
      acceptsSender(journal.terms, journal.host, { sender, isNamed, wasTaken, pass, certificate })
    const isAccepted = await accepts(isTaken)
    if (isAccepted) journal.rights.set(`sender ${sender} ${isNamed}`, () => accepts(true))
    return isAccepted
  }

  async #checkChild(name: string, queue: string, source: number): Promise<void> {
    const journal = this.#journal
    if (journal.host.lease.checkChild === undefined) return
    const end = { ...journal.index.childEnd(source), name: journal.index.childName(name), queue }
    const check = (): Promise<void> =>
      journal.host.reports.insist(async () => await journal.host.lease.checkChild?.(end))
    await check()
    const holds = (): Promise<boolean> =>
      check().then(
        () => true,
        (error: unknown) => (hasCode(error, 'JOB_FORBIDDEN') ? false : Promise.reject(error)),
      )
    journal.rights.set(`worker ${signerKeyOf(end.proof ?? emptyBytes)} ${queue}`, holds)
  }
}

function askEntries({ name, type, question, from, choices }: Receiving): readonly NewEntry[] {
  const ask = noteEntry('ask', name, { type, question, from })
  return choices === undefined ? [ask] : [noteEntry('choices', name, choices), ask]
}

function isCancellation(outcome: StoredOutcome | undefined): outcome is StoredOutcome {
  return outcome?.fault?.code === 'JOB_CANCELLED'
}

function refusalOf(wait: Receiving, { from }: VerifiedMessage, lease: Lease): string {
  const refusal = `is from ${from}, whose messages this worker does not accept`
  if (wait.from !== undefined) return refusal
  // A hint must not lead the operator to let a customer approve its own job.
  const isKeeper = lease.admits === undefined && from === lease.from
  if (from === lease.submitter && !isKeeper)
    return `${refusal}, because being the submitter gives no right to approve`
  const grant = (agent: string): string => `myelin trust add ${agent} --add-role approver`
  return `${refusal}; to accept that agent, run at the worker: ${grant(from)}; for all approvers of the keeper: ${grant('KEEPER')}`
}

function unreplayable({ name }: Receiving, why: string): JobError {
  const mend =
    'restore what has changed, or retry the job from that wait, which runs all later steps again'
  return jobError('JOB_FORBIDDEN', `the wait "${name}" cannot be replayed: ${why}; ${mend}`)
}

function misfit(wait: Receiving, why: string): JobError {
  return asMisfit(unreplayable(wait, why))
}

/** A time in the past is no delay. */
export function delayOf(what: string, delayMs: unknown, maxMs: number): number {
  if (typeof delayMs === 'number' && delayMs <= maxMs) return Math.max(0, Math.ceil(delayMs))
  const days = maxMs / 86_400_000
  const most = days === 1 ? '1 day' : `${days} days`
  throw jobError('JOB_INPUT', `the delay of ${what} must be a number, and at most ${most}`)
}
