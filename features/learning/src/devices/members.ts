// The devices and beacons that have joined a coordinator or a beacon. They are stored before their `join` is answered, so a
// restart loses none. Their answers go to the attempt that is open.

import type { Store } from '@myelin/base'
import { checkedPredicate } from '@myelin/base'
import { memoryStore } from '@myelin/base/system'
import { Refusal, refuseDispatcher } from '@myelin/fabric'
import { type AgentId, parseAgentId } from '@myelin/identity'
import { demand } from '../errors.ts'
import { Attempt, type AttemptTerms, notify } from './attempt.ts'
import type { Channel } from './channel.ts'
import { defaultExamplesMax, lastingMs, membersMax, missedCallsMax, reportShare } from './limits.ts'
import type { End, LeftOutReason, Upward } from './messages.ts'
import { Repeats } from './repeats.ts'

/** What a coordinator and a beacon both take. */
export interface GatheringOptions {
  /** Keeps what a restart needs, such as `fileStore(FOLDER)`. Each agent needs its own. */
  readonly store?: Store
  /** Decides who may join. By default, every trusted agent may. */
  readonly admits?: (agent: AgentId) => boolean
}

/** Returns the bounds for updates. Unless the caller sets them, they shut out no honest participant. */
export function updateBounds({
  examplesMax = defaultExamplesMax,
  rmsMax = Number.POSITIVE_INFINITY,
}: {
  readonly examplesMax?: number
  readonly rmsMax?: number
}): { examplesMax: number; rmsMax: number } {
  const mend = 'examplesMax must be at least 1, and rmsMax above 0'
  demand(examplesMax >= 1 && rmsMax > 0, 'LEARNING_OPTION_INVALID', mend)
  return { examplesMax, rmsMax }
}

export class Members {
  readonly #channel: Channel
  readonly #store: Store
  readonly #admits: (agent: AgentId) => boolean
  readonly #prefix: string
  /** How many calls in a row each member has been silent at. */
  readonly #missed = new Map<AgentId, number>()
  readonly #untold = new Set<AgentId>()
  /** The members to which the end cannot be sent. */
  readonly #lost = new Set<AgentId>()
  readonly #ends = new Repeats()
  /** The notices about late answers since the last call. */
  #notices = new Repeats()
  /** The notices from above that were passed on since then. */
  #passedOn = new Repeats()
  #attempt: Attempt | undefined
  #lastNumber = 0
  #roundMs = 0
  #end: End | undefined

  constructor(channel: Channel, { store = memoryStore(), admits = () => true }: GatheringOptions) {
    this.#channel = channel
    this.#store = store
    this.#admits = checkedPredicate('admits', admits)
    this.#prefix = `${channel.sessionId}/members/`
  }

  get size(): number {
    return this.#missed.size
  }

  async load(): Promise<void> {
    for (const key of await this.#store.list(this.#prefix)) {
      const agent = parseAgentId(key.slice(this.#prefix.length))
      if (agent.ok && this.#admits(agent.value)) this.#missed.set(agent.value, 0)
    }
  }

  /** Any message makes its sender a member, so that devices go on with an agent that has lost its store. */
  async take(from: AgentId, message: Upward): Promise<void> {
    if (!this.#admits(from)) throw new Refusal('this agent is not admitted to the session')
    const isNew = !this.#missed.has(from)
    if (isNew) refuseDispatcher(this.#channel.agent, from)
    if (isNew) await this.#add(from)
    this.#missed.set(from, message.kind === 'leave' ? missedCallsMax : 0)
    const attempt = this.#attempt
    if (message.kind === 'leave') {
      attempt?.drop(from, 'participant_left')
    } else if (message.kind === 'join') {
      if (this.#end !== undefined) this.#tellEnd(from, this.#end)
      else attempt?.ask(from)
    } else if (message.attempt === attempt?.number) attempt.take(from, message)
    else if (message.kind !== 'decline' && this.#notices.allows(from)) {
      const reason = message.kind === 'state' ? 'report_too_late' : 'update_too_late'
      notify(this.#channel, from, { round: message.round, roundMs: this.#roundMs, reason })
    }
  }

  async #add(agent: AgentId): Promise<void> {
    if (this.size >= membersMax) throw new Refusal(`the session has ${membersMax} members here`)
    await this.#store.put(`${this.#prefix}${agent}`, new Uint8Array()).catch((error: unknown) => {
      this.#channel.fail(error)
      throw error
    })
    if (!this.#missed.has(agent)) this.#channel.report({ kind: 'joined', agent })
  }

  /** Opens an attempt, and calls all members. Its number is a time, so that it is new after a restart too. */
  call(terms: AttemptTerms): Attempt {
    this.#lastNumber = Math.max(this.#lastNumber + 1, Math.floor(this.#channel.clock.wallMs()))
    const attempt = new Attempt(this.#channel, this.#lastNumber, terms)
    this.#attempt = attempt
    this.#notices = new Repeats()
    this.#passedOn = new Repeats()
    this.#roundMs = terms.roundMs
    for (const agent of this.#missed.keys()) attempt.ask(agent)
    return attempt
  }

  /** Whether all members have reported that are worth waiting for. */
  haveReported(attempt: Attempt): boolean {
    for (const [agent, missed] of this.#missed)
      if (missed < missedCallsMax && !attempt.hasReported(agent)) return false
    return true
  }

  /** Ends an attempt. Without a result, those that did their part learn that it was in vain. */
  close(attempt: Attempt, hasResult: boolean): void {
    if (this.#attempt === attempt) this.#attempt = undefined
    for (const agent of attempt.busy) attempt.drop(agent, 'update_too_late')
    for (const [agent, missed] of this.#missed) {
      if (attempt.hasReported(agent)) continue
      this.#missed.set(agent, missed + 1)
      attempt.drop(agent, 'report_too_late')
    }
    if (hasResult) return
    for (const agent of attempt.able.keys()) attempt.leaveOut(agent, 'participants_too_few')
  }

  notifyAll(notice: { round: number; roundMs: number; reason: LeftOutReason }): void {
    for (const agent of this.#missed.keys())
      if (this.#passedOn.allows(agent)) notify(this.#channel, agent, notice)
  }

  /** Sends the end to all, and waits a while for them. Resolves to those that have not confirmed it. */
  async farewell(end: End): Promise<AgentId[]> {
    this.#end = end
    for (const agent of this.#missed.keys()) this.#tellEnd(agent, end)
    const isAwaited = (agent: AgentId) => this.#missed.get(agent)! < missedCallsMax
    const deadlineMs = this.#channel.clock.monotonicMs() + reportShare * end.roundMs
    const isDone = () => [...this.#untold].every((one) => this.#lost.has(one) || !isAwaited(one))
    await this.#channel.until(isDone, deadlineMs)
    return [...this.#untold]
  }

  #tellEnd(agent: AgentId, end: End): void {
    if (!this.#ends.allows(agent)) return
    this.#untold.add(agent)
    const ttlMs = Math.max(lastingMs, end.roundMs)
    void this.#channel
      .send(agent, { ...end, kind: 'end' }, { receipt: 'stored', ttlMs })
      .then(
        () => this.#untold.delete(agent),
        () => this.#lost.add(agent),
      )
      .then(() => this.#channel.wake())
  }
}
