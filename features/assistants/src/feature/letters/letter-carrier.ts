// Carries letters to other machines, and the news of how far they have come. A letter travels as mail,
// with its own id as idempotency key, so it is sent again after a restart without arriving twice.

import { choreClock, describeError, isMailboxAway } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import type { LetterState } from '../../assistant.ts'
import type { Parcel } from '../../letter.ts'
import { firstLine } from '../../plain-text.ts'
import type { LetterPlace, WrittenLetter } from '../storage/stored-letter.ts'
import { noteLengthMax } from './letter-lines.ts'
import { letterTypeName, messageFacts, progressTypeName } from './letter-messages.ts'
import type { PostParts } from './post-parts.ts'

const againMs = 1000
/** The other machine tells only the state. */
const refusedReason =
  'the owner of its recipient has refused yours, the assistant is gone, it has an answer already, or too many letters wait there'

export class LetterCarrier implements Disposable {
  readonly #parts: PostParts
  readonly #closing = new AbortController()

  constructor(parts: PostParts) {
    this.#parts = parts
  }

  /** Sends a letter for the owner to the owner's other machines. */
  copy(id: string, parcel: Parcel): void {
    const { agent, logger } = this.#parts
    const options = { receipt: 'none', idempotencyKey: `letter ${id}` } as const
    for (const host of this.#ownMachines())
      void agent.send(host, letterTypeName, parcel, options).catch((error: unknown) => {
        logger.log('debug', 'letter-copy-lost', { letter: id, host, reason: describeError(error) })
      })
  }

  /** Sends a letter to another machine. Its state follows the receipt. */
  carry(
    { id, host, parcel, address }: Pick<WrittenLetter, 'id' | 'host' | 'parcel' | 'address'>,
    trace?: string,
  ): void {
    const { agent, database, clock, logger, tracer } = this.#parts
    const attributes = { ...messageFacts, 'messaging.message.id': id }
    const span = tracer.begin(`deliver ${address}`, { kind: 'client', parent: trace, attributes })
    const options = {
      receipt: 'stored',
      idempotencyKey: `letter ${id}`,
    } as const
    const { signal } = this.#closing
    const carried = agent.send(host, letterTypeName, parcel, options).then(
      () => {
        span.end()
        if (!signal.aborted) this.note(id, host, 'stored')
      },
      (error: unknown) => {
        span.end(error)
        if (signal.aborted) return
        if (isMailboxAway(error))
          return void choreClock(clock).setTimer(againMs, () => {
            if (!signal.aborted) this.carry({ id, host, parcel, address }, trace)
          })
        // It may repeat words of the other machine.
        const reason = firstLine(describeError(error), noteLengthMax)
        logger.log('warn', 'letter-failed', { letter: id, host, reason })
        database.letters.fail(id, host, reason, clock.wallMs())
        this.#parts.changed(this.#parts.owner)
      },
    )
    carried.catch((error: unknown) => {
      logger.log('error', 'letter-state-lost', { letter: id, host, reason: describeError(error) })
    })
  }

  /** Moves a received letter on, and tells the machine of its author. */
  settle(letter: LetterPlace, state: 'shown' | 'acted' | 'refused'): void {
    const { database, clock, owner } = this.#parts
    const isAct = state === 'acted'
    const from = isAct
      ? (['unread', 'handed', 'shown'] as const)
      : (['held', 'unread', 'handed'] as const)
    // What the owner has done on one machine is done on all of them.
    const isOfOwner = letter.box === owner && isAct
    const hosts = new Set([letter.host, ...(isOfOwner ? this.#ownMachines() : [])])
    database.change(() => {
      if (!database.letters.move(letter, state, from, clock.wallMs())) return
      for (const host of hosts) database.owe(host, letter.id, state)
    })
    this.tellNews()
  }

  /** Tells machines what they have not been told yet. */
  tellNews(): void {
    const { agent, database, logger } = this.#parts
    for (const news of database.owed()) {
      const { host, letter: id, state } = news
      if (host === agent.id) this.note(id, host, state)
      else {
        const idempotencyKey = `progress ${id} ${state}`
        const options = { receipt: 'none', idempotencyKey } as const
        void agent.send(host, progressTypeName, { id, state }, options).catch((error: unknown) => {
          const reason = describeError(error)
          logger.log('debug', 'letter-progress-lost', { letter: id, host, reason })
        })
      }
      database.paid(news)
    }
  }

  /** Notes what a machine has told about a letter. */
  note(id: string, host: AgentId, state: LetterState): void {
    const { database, clock, owner } = this.#parts
    const nowMs = clock.wallMs()
    const note = state === 'refused' ? refusedReason : undefined
    const hasMoved = database.letters.progress(id, host, state, nowMs, note)
    const isOfOwner = state === 'acted' && this.#ownMachines().includes(host)
    const isSettled = isOfOwner && this.settleQuestion(id, nowMs)
    if (hasMoved || isSettled) this.#parts.changed(owner)
  }

  /** A question is answered once, on whichever machine its reader does it. */
  settleQuestion(question: string, nowMs: number): boolean {
    const { agent, database, owner } = this.#parts
    const [letter] = database.letters.find(owner, question)
    if (letter === undefined) return false
    database.letters.progress(question, agent.id, 'acted', nowMs)
    return database.letters.move(letter, 'acted', ['unread', 'handed', 'shown'], nowMs)
  }

  [Symbol.dispose](): void {
    this.#closing.abort(new Error('the agent is closed'))
  }

  /** The other machines of the same person. */
  #ownMachines(): AgentId[] {
    const { agent, directory } = this.#parts
    const machines = directory.machines().filter(({ isOwn, host }) => isOwn && host !== agent.id)
    return machines.map(({ host }) => host)
  }
}
