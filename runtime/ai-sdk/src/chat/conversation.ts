// One conversation while pages watch it. Changes are made one at a time, and each page follows the last turn.

import { once } from 'node:events'
import { Refusal } from '@myelin/fabric'
import type { JobStatus } from '@myelin/jobs'
import type { UIMessage } from 'ai'
import type { Change, ChatEvent, Seen, Snapshot } from '../protocol.ts'
import { checkMessages, withDecisions } from './messages.ts'
import type { ChatContext } from './turn-handler.ts'
import { hasCode, messagesAfter, type Owner, type Turn, type Turns } from './turns.ts'

interface Last {
  readonly turn: Turn | undefined
  readonly state: JobStatus['state'] | undefined
  readonly statuses: readonly JobStatus[]
}

export interface Caller extends Pick<ChatContext, 'user' | 'from'> {
  readonly admit: ((context: ChatContext) => unknown) | undefined
}

export class Conversation {
  readonly #turns: Turns
  readonly #owner: Owner
  readonly #chat: string
  #turn: Turn | undefined
  /** Aborts when the last turn is another. */
  #current = new AbortController()
  #queue: Promise<unknown> = Promise.resolve()

  constructor(turns: Turns, owner: Owner, chat: string) {
    this.#turns = turns
    this.#owner = owner
    this.#chat = chat
  }

  /** A new turn stops one that is running. */
  async change(change: Change, { admit, ...caller }: Caller): Promise<void> {
    if (change.kind !== 'stop') await checkMessages(change)
    await this.#inOrder(async () => {
      const last = await this.#last()
      const { turn, statuses } = last
      if (change.kind === 'stop')
        return void (turn && change.turn === turn.job.id && (await this.#turns.stop(turn)))
      const messages = await this.#messagesFor(change, last)
      if (messages === undefined) return
      const context = { ...caller, chat: this.#chat, messages, body: change.body }
      await this.#turns.requireRoom(this.#owner)
      if (change.kind !== 'continue') await admit?.(context)
      const submitting = this.#turns.submit(this.#owner, (turn?.number ?? 0) + 1, context)
      this.#replace(await submitting.catch(refuseIfTooLarge))
      // The next change repeats a deletion that fails.
      this.#turns.delete(statuses).catch(() => {})
    })
  }

  delete(): Promise<void> {
    return this.#inOrder(async () => {
      this.#replace(undefined)
      await this.#turns.delete((await this.#last()).statuses)
    })
  }

  /** It ends only by `signal`. */
  async *watch(given: Seen | undefined, signal: AbortSignal): AsyncGenerator<ChatEvent> {
    for (let seen = given; ; seen = undefined) {
      signal.throwIfAborted()
      const [last, replaced] = await this.#inOrder(
        async () => [await this.#last(), this.#current.signal] as const,
      )
      const stop = AbortSignal.any([signal, replaced])
      try {
        const isEnded = yield* this.#follow(last, seen, stop)
        if (isEnded && !stop.aborted) await once(stop, 'abort')
      } catch (error) {
        const isTurnOver = hasCode(error, 'JOB_CANCELLED', 'JOB_DEAD', 'JOB_UNKNOWN')
        if (!isTurnOver && !stop.aborted) throw error
      }
    }
  }

  /** Returns false if the page needs a new snapshot. */
  async *#follow(
    { turn, state: jobState }: Last,
    given: Seen | undefined,
    signal: AbortSignal,
  ): AsyncGenerator<ChatEvent, boolean> {
    const state = stateOf(jobState)
    const seen = given?.turn === turn?.job.id ? given : undefined
    if (seen === undefined) {
      const messages =
        turn && (state === 'running' ? [...turn.messages] : await messagesAfter(turn))
      yield { kind: 'snapshot', turn: turn?.job.id, state, messages: messages ?? [] }
    }
    if (turn === undefined || (seen?.isEnded ?? state !== 'running')) return true
    return yield* this.#turns.follow(turn, seen?.cursor, signal)
  }

  /** Undefined for a change that has been made, or that another page has made needless. */
  async #messagesFor(
    change: Exclude<Change, { kind: 'stop' }>,
    { turn, state }: Last,
  ): Promise<UIMessage[] | undefined> {
    const isCurrent = change.kind === 'append' || change.turn === turn?.job.id
    if (change.kind === 'continue') {
      const messages = turn && isCurrent && state === 'done' ? await messagesAfter(turn) : []
      const answer = messages.pop()
      const decided = answer && withDecisions(answer, change.answer)
      return decided && [...messages, decided]
    }
    if (!isCurrent) throw changedElsewhere()
    const isKnown = ({ id }: UIMessage): boolean =>
      turn?.messages.some((one) => one.id === id) === true
    const added =
      change.kind === 'append' ? change.messages.filter((one) => !isKnown(one)) : change.messages
    if (added.length === 0) return undefined
    if (turn && stateOf(state) === 'running') await this.#turns.stop(turn)
    const messages = turn === undefined ? [] : await messagesAfter(turn)
    if (change.kind === 'append') return [...messages, ...added]
    const kept = messages.findIndex(({ id }) => id === change.after) + 1
    if (kept === 0 && change.after !== undefined) throw changedElsewhere()
    return [...messages.slice(0, kept), ...added]
  }

  /** The store is asked each time, because an operator may have deleted the conversation. */
  async #last(): Promise<Last> {
    const statuses = await this.#turns.statuses({ ...this.#owner, chat: this.#chat })
    const [status] = statuses
    if (status?.id !== this.#turn?.job.id) this.#replace(status && (await this.#turns.open(status)))
    return { turn: this.#turn, state: status?.state, statuses }
  }

  #replace(turn: Turn | undefined): void {
    this.#turn = turn
    this.#current.abort()
    this.#current = new AbortController()
  }

  #inOrder<Result>(work: () => Promise<Result>): Promise<Result> {
    const result = this.#queue.then(work)
    this.#queue = result.catch(() => {})
    return result
  }
}

function stateOf(state: Last['state']): Snapshot['state'] {
  if (state === 'dead') return 'failed'
  return state === undefined || state === 'done' || state === 'cancelled' ? 'ended' : 'running'
}

function changedElsewhere(): Refusal {
  return new Refusal('the conversation has changed in another tab; try again')
}

function refuseIfTooLarge(error: unknown): never {
  if (!hasCode(error, 'JOB_INPUT')) throw error
  throw new Refusal(`the conversation cannot take this message: ${error.message}`)
}
