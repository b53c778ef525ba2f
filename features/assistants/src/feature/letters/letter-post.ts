// Writes and receives letters. A letter is on disk here before its author is told that it is on its way.

import { hexDecode } from '@myelin/base'
import { Refusal } from '@myelin/fabric'
import type { AgentId } from '@myelin/identity'
import type { SentLetter } from '../../assistant.ts'
import { AssistantError } from '../../errors.ts'
import {
  type Letter,
  type LetterContent,
  openLetter,
  type Parcel,
  writeLetter,
} from '../../letter.ts'
import type { Destination } from '../directory/recipients.ts'
import { registerOnce } from '../own-types.ts'
import type { LetterPlace, WrittenLetter } from '../storage/stored-letter.ts'
import { afterJoining } from './joining-wait.ts'
import { admitLetter } from './letter-admission.ts'
import { LetterCarrier } from './letter-carrier.ts'
import { changesOf, describeWritten } from './letter-lines.ts'
import {
  letterTypeName,
  messageFacts,
  type Progress,
  parcelType,
  progressType,
  progressTypeName,
} from './letter-messages.ts'
import { causeOf, objectionTo } from './letter-objection.ts'
import type { PostParts, Writer } from './post-parts.ts'

export type { PostParts, Writer }

const keptReason = 'the person who owns this machine did not let it go'
/** Letters that are sent again when the agent starts. The rest follows with the next start. */
const resentMax = 20_000

export class LetterPost {
  readonly #parts: PostParts
  readonly #carrier: LetterCarrier

  constructor(parts: PostParts) {
    this.#parts = parts
    this.#carrier = new LetterCarrier(parts)
    const { agent } = parts
    for (const type of [parcelType, progressType]) registerOnce(agent, type)
  }

  /** Begins to receive, and sends again what a crash may have kept here. */
  open(): Disposable {
    const { agent, database } = this.#parts
    const closing = new AbortController()
    const letters = agent.handle<Parcel>(letterTypeName, ({ from, payload }) => {
      const receive = () => this.receive(from, payload)
      if (!this.#parts.isJoining(from)) return receive()
      return afterJoining(from, this.#parts, closing.signal).then(receive)
    })
    const news = agent.handle<Progress>(progressTypeName, ({ from, payload: { id, state } }) => {
      this.#carrier.note(id, from, state)
    })
    for (const row of database.letters.written('sent', resentMax)) this.#carrier.carry(row)
    this.#carrier.tellNews()
    return {
      [Symbol.dispose]: () => {
        closing.abort()
        this.#carrier[Symbol.dispose]()
        letters[Symbol.dispose]()
        news[Symbol.dispose]()
      },
    }
  }

  /**
   * Resolves when the letter is on this disk. A letter with the id of an earlier one is that letter.
   * Throws `WIRE_PAYLOAD_INVALID` for one that is too long.
   */
  async write(
    writer: Writer,
    to: Destination,
    draft: LetterContent,
    wantedId?: string,
  ): Promise<SentLetter> {
    const sent = await this.#write(writer, to, draft, wantedId)
    const { clock, directory } = this.#parts
    const isAway =
      (sent.state === 'sent' || sent.state === 'stored') &&
      directory
        .colleagues(clock.wallMs())
        .some(
          ({ id, address, presence }) =>
            id === to.id && address === to.address && presence === 'away',
        )
    return { ...sent, ...changesOf(draft), ...(isAway ? { isAway } : {}) }
  }

  async #write(
    writer: Writer,
    to: Destination,
    draft: LetterContent,
    wantedId?: string,
  ): Promise<SentLetter> {
    const { database, agent, tracer } = this.#parts
    const { letters } = database
    const before = wantedId && letters.writtenBy(writer.key.agent, wantedId)
    if (before) return describeWritten(before)
    const cause = causeOf(writer, this.#parts)
    const reason = objectionTo({ writer, to, cause }, this.#parts)
    const parent = draft.trace ?? cause?.trace
    const attributes = { ...messageFacts, 'messaging.destination.name': to.address }
    const span = tracer.begin(`send ${to.address}`, { kind: 'producer', parent, attributes })
    const chain = cause === undefined ? {} : { chain: cause.chain, hops: cause.hops + 1 }
    const { trace: _, ...content } = draft
    const isTraced = span.trace !== undefined && agent.mayTrace(to.host)
    const trace = isTraced ? { trace: span.trace } : {}
    const state = reason === undefined ? 'sent' : 'held'
    let id: string
    try {
      const parcel = await this.#sign(writer, to.id, { ...content, ...chain, ...trace }, wantedId)
      id = this.#store(parcel, to, { state, note: reason ?? '' }).id
    } catch (error) {
      span.end(error)
      throw error
    }
    span.end()
    if (reason === undefined)
      return { id, to: to.address, state: to.host === agent.id ? 'stored' : 'sent' }
    this.#parts.changed(this.#parts.owner)
    const note = `it waits until the person who owns this machine agrees, because ${reason}`
    return { id, to: to.address, state, note }
  }

  /**
   * Lets a letter leave that a person has allowed. It begins a new chain. It goes to the machine
   * that it was written for, even if another has its address by now.
   */
  async release(held: WrittenLetter, writer: Writer): Promise<void> {
    const { database, agent } = this.#parts
    const letter = this.#open(held.parcel, agent.id)
    const { id, from: _from, to: key, sentMs: _ms, chain: _chain, hops: _hops, ...content } = letter
    const to = { id: key, host: held.host, address: held.address }
    const parcel = await this.#sign(writer, to.id, content, id)
    database.change(() => {
      database.letters.drop(held)
      this.#store(parcel, to, { state: 'sent', note: '' })
    })
  }

  refuse(held: WrittenLetter): void {
    const { database, clock } = this.#parts
    database.letters.progress(held.id, held.host, 'refused', clock.wallMs(), keptReason)
  }

  /** Takes a letter that an agent has delivered. Throws a `Refusal` for one that is not accepted. */
  receive(host: AgentId, parcel: Parcel): void {
    const letter = this.#open(parcel, host)
    const span = this.#parts.tracer.begin(`receive ${letter.from.name}`, {
      kind: 'consumer',
      parent: letter.trace,
      attributes: { ...messageFacts, 'messaging.message.id': letter.id },
    })
    try {
      this.#accept(host, parcel, letter)
      span.end()
    } catch (error) {
      span.end(error)
      if (error instanceof Refusal) this.#tellRefusal(host, letter)
      throw error
    }
  }

  /** The receipt of the mail has said `stored` already, so the author learns nothing from it. */
  #tellRefusal(host: AgentId, { id, from }: Letter): void {
    const { agent, database, directory, isJoining } = this.#parts
    if (host === agent.id || !(directory.isAdmitted(host, from.owner) || isJoining(host))) return
    database.owe(host, id, 'refused')
    this.#carrier.tellNews()
  }

  #accept(host: AgentId, parcel: Parcel, letter: Letter): void {
    const { database, clock, owner, logger } = this.#parts
    const { from, to, replyTo } = letter
    const nowMs = clock.wallMs()
    const state = admitLetter(letter, this.#parts)
    database.change(() => {
      if (state === 'held') database.noteStranger({ id: from.owner, name: from.ownerName }, nowMs)
      database.letters.receive(letter, { host, parcel, state, nowMs })
      if (from.id === owner && replyTo !== undefined) this.#carrier.settleQuestion(replyTo, nowMs)
    })
    logger.log('debug', 'letter-received', { letter: letter.id, from: from.id, host, state })
    this.#parts.changed(state === 'held' ? owner : to)
  }

  /** Moves a received letter on, and tells the machine of its author. */
  settle(letter: LetterPlace, state: 'shown' | 'acted' | 'refused'): void {
    this.#carrier.settle(letter, state)
  }

  async #sign(writer: Writer, to: AgentId, content: LetterContent, id?: string): Promise<Parcel> {
    const { clock, random } = this.#parts
    const number = id === undefined ? undefined : hexDecode(id)
    const parts = { signer: writer.key, to, nowMs: clock.wallMs(), random, id: number }
    return { letter: (await writeLetter(content, parts)).letter, ...writer.credentials }
  }

  #store(
    parcel: Parcel,
    to: Destination,
    { state, note }: { readonly state: 'sent' | 'held'; readonly note: string },
  ): Letter {
    const { agent, database, clock } = this.#parts
    const letter = this.#open(parcel, agent.id)
    const { host, address } = to
    const isLocal = host === agent.id
    const owner = to.stranger?.id ?? letter.from.owner
    const row = { host, parcel, address, owner, note, nowMs: clock.wallMs() }
    database.change(() => {
      if (to.stranger !== undefined && state === 'held')
        database.noteStranger(to.stranger, row.nowMs)
      database.letters.write(letter, {
        ...row,
        state: isLocal && state === 'sent' ? 'stored' : state,
      })
      if (isLocal && state === 'sent') this.receive(host, parcel)
    })
    if (state === 'held') return letter
    if (!isLocal) this.#carrier.carry({ id: letter.id, host, parcel, address }, letter.trace)
    // The owner sees the letter on whichever machine they look.
    else if (letter.to === this.#parts.owner) this.#carrier.copy(letter.id, parcel)
    return letter
  }

  #open(parcel: Parcel, host: AgentId): Letter {
    const letter = openLetter(parcel, host)
    if (letter.ok) return letter.value
    this.#parts.logger.log('warn', 'letter-refused', { host, fault: letter.fault })
    if (host !== this.#parts.agent.id) throw new Refusal(`this is no letter (${letter.fault})`)
    throw new AssistantError('ASSISTANT_LETTER', `the letter cannot be read (${letter.fault})`)
  }
}
