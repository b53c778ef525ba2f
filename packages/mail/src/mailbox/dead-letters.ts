// Mails that ended without being handled, with the reason. You can look at them and revive them.
// They take the room of new mail until then. Only those that outlived the time that their sender
// had set take none, and are deleted if there are too many.

import { redactUrls } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { hides, keepDeadPath, keptDeadPaths } from './hidden-paths.ts'
import { expiredLettersMax } from './limits.ts'
import type { PathRequest } from './path-choice.ts'
import type { DeadLetter, MailPathName, MailStore } from './ports.ts'
import { Tally } from './tally.ts'

export class DeadLetters {
  /** The room that they take in the inbox and in the outbox. */
  readonly use: Readonly<Record<DeadLetter['side'], Tally>> = { in: new Tally(), out: new Tally() }
  readonly #store: MailStore
  /** The numbers of the expired ones by peer, the oldest first. */
  readonly #expired = new Map<AgentId, Set<number>>()
  readonly #paths: Map<number, MailPathName>
  /** By the numbers of the letters. The store has them as notes. */
  readonly #details = new Map<number, string>()
  #expiredCount = 0

  constructor(store: MailStore) {
    this.#store = store
    this.#paths = new Map(keptDeadPaths(store))
    for (const [key, text] of store.notes(detailPrefix))
      this.#details.set(Number(key.slice(detailPrefix.length)), text)
    for (let after = 0; ; ) {
      const letters = store.deadLetters(after, pageMax)
      for (const letter of letters) this.#note(letter)
      const last = letters.at(-1)
      if (last === undefined) return
      after = last.number
    }
  }

  get count(): number {
    return this.#expiredCount + this.use.in.total.messages + this.use.out.total.messages
  }

  /** `path` is the one that outgoing mail has asked for. */
  bury({ detail, ...letter }: Omit<DeadLetter, 'number'>, path?: PathRequest): void {
    if (isExpiredLetter(letter) && this.#expiredCount >= expiredLettersMax) this.#deleteOneExpired()
    const number = this.#store.bury(letter)
    this.#note({ ...letter, number })
    this.#keepDetail(number, detail && redactUrls(detail).slice(0, detailLengthMax).toWellFormed())
    if (!hides(path)) return
    this.#paths.set(number, path)
    keepDeadPath(this.#store, number, path)
  }

  /** The path that hid a dead letter, which it has to take again. */
  pathOf(number: number): MailPathName | undefined {
    return this.#paths.get(number)
  }

  /** Returns the dead letters after a number, the oldest first. */
  list(after = 0, messagesMax: number = pageMax): readonly DeadLetter[] {
    return this.#store.deadLetters(after, messagesMax).map((letter) => {
      const detail = this.#details.get(letter.number)
      return detail === undefined ? letter : { ...letter, detail }
    })
  }

  /** Removes a dead letter and returns it. */
  take(number: number): DeadLetter | undefined {
    const [letter] = this.#store.deadLetters(number - 1, 1)
    if (letter?.number !== number) return undefined
    if (isExpiredLetter(letter)) this.#deleteExpired(letter.peer, number)
    else {
      this.use[letter.side].count(letter.peer, -1, -letter.mail.payload.length)
      this.#delete(number)
    }
    return letter
  }

  #note(letter: DeadLetter): void {
    const { side, peer, number, mail } = letter
    if (isExpiredLetter(letter)) {
      this.#expired.set(peer, (this.#expired.get(peer) ?? new Set<number>()).add(number))
      this.#expiredCount += 1
    } else this.use[side].count(peer, 1, mail.payload.length)
  }

  #keepDetail(number: number, detail: string | undefined): void {
    if (detail) this.#details.set(number, detail)
    else if (!this.#details.delete(number)) return
    this.#store.note(detailPrefix + number, detail || undefined)
  }

  #deleteOneExpired(): void {
    let most: [AgentId, Set<number>] | undefined
    for (const entry of this.#expired) if (entry[1].size > (most?.[1].size ?? 0)) most = entry
    if (most !== undefined) this.#deleteExpired(most[0], most[1].values().next().value as number)
  }

  #deleteExpired(peer: AgentId, number: number): void {
    const numbers = this.#expired.get(peer)
    if (numbers?.delete(number)) this.#expiredCount -= 1
    if (numbers?.size === 0) this.#expired.delete(peer)
    this.#delete(number)
  }

  #delete(number: number): void {
    this.#store.forget(number)
    this.#keepDetail(number, undefined)
    if (this.#paths.delete(number)) keepDeadPath(this.#store, number, undefined)
  }
}

/** Stores keep whole milliseconds, and the answer has to be the same after a restart. */
export function isExpiredLetter({ mail, atMs }: Pick<DeadLetter, 'mail' | 'atMs'>): boolean {
  return Math.floor(mail.expiresMs) <= Math.floor(atMs)
}

const pageMax = 100
const detailPrefix = 'dead-detail/'
const detailLengthMax = 300
