// The messages of a job, and which wait may have which. Nothing that the store says about one is
// believed: its signature is checked, and no copy of it is taken a second time.

import type { JournalEntry } from '../journal.ts'
import { decodeValue } from '../values.ts'
import type { JournalIndex } from './journal-index.ts'
import type { Ask } from './notes.ts'
import {
  type Addressee,
  questionDigest,
  type VerifiedMessage,
  verifyMessage,
} from './signed-message.ts'

/** A wait for a message. */
export interface Wanted extends Pick<Ask, 'type' | 'question'> {
  readonly name: string
  readonly choices?: readonly string[] | undefined
}

export function isChoice(choices: Wanted['choices'], value: Uint8Array): boolean {
  return choices?.includes(decodeValue('message', value) as string) !== false
}

export function choicesText(choices: Wanted['choices'] = []): string {
  return choices.map((choice) => `"${choice}"`).join(', ')
}

export class Inbox {
  readonly #job: Addressee
  readonly #journal: JournalIndex
  readonly #verified = new Map<number, VerifiedMessage | undefined>()
  /** The wait that has each message, by the id of that. */
  readonly #takers = new Map<string, string>()
  #takersSeen = 0

  constructor(job: Addressee, journal: JournalIndex) {
    this.#job = job
    this.#journal = journal
  }

  /** Undefined without a valid signature. */
  at(index: number): VerifiedMessage | undefined {
    const entry = this.#journal.entries[index]
    if (entry?.kind === 'message' && !this.#verified.has(index))
      this.#verified.set(index, verifyMessage(this.#job, entry))
    return this.#verified.get(index)
  }

  /** The indexes of the free messages for this wait that have come in time, the oldest first. They may have a `misfit`. */
  *candidates({ name, type }: Wanted): Generator<number> {
    const { entries, messages, takers, calls } = this.#journal
    const { deadlineMs = Infinity, ask } = calls.get(name) ?? {}
    for (const index of messages) {
      const entry = entries[index] as JournalEntry
      if (entry.name !== type || entry.atMs > deadlineMs || takers.has(index)) continue
      const message = this.at(index)
      // An answer counts only for the last asking of its wait.
      const isForOther =
        message?.answers !== undefined &&
        (message.answers.wait !== name || index < (ask?.index ?? Infinity))
      if (!isForOther && (message === undefined || this.isFree(message, name))) yield index
    }
  }

  /** Why the message cannot end this wait, whoever has sent it. */
  misfit({ name, type, question, choices }: Wanted, index: number): string | undefined {
    const message = this.at(index)
    if (message === undefined) return 'lacks a valid signature'
    if (message.type !== type) return `has the type "${message.type}"`
    if (!isChoice(choices, message.value)) return `is none of the choices ${choicesText(choices)}`
    if (message.answers === undefined)
      return question.length === 0
        ? undefined
        : `does not name the wait "${name}", which has a question; use answer in place of send`
    const isSame =
      message.answers.wait === name && message.answers.digest === questionDigest(question)
    return isSame ? undefined : 'answers another question'
  }

  isFree({ id }: VerifiedMessage, wait: string): boolean {
    const { takers } = this.#journal
    if (this.#takersSeen < takers.size)
      for (const [index, taker] of takers.entries().drop(this.#takersSeen)) {
        const taken = this.at(index)?.id
        if (taken !== undefined && !this.#takers.has(taken)) this.#takers.set(taken, taker)
      }
    this.#takersSeen = takers.size
    return (this.#takers.get(id) ?? wait) === wait
  }

  take({ id }: VerifiedMessage, wait: string): void {
    this.#takers.set(id, wait)
  }
}
