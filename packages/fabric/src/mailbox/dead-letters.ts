// Mails that ended without being handled, with the reason. You can look at them and revive them.
// Their number is limited: if there are too many, the oldest of the peer with the most is deleted.

import type { AgentId } from '@myelin/identity'
import { hides, keepDeadPath, keptDeadPaths } from './hidden-paths.ts'
import { deadLettersMax } from './limits.ts'
import type { PathWish } from './path-choice.ts'
import type { DeadLetter, MailPathName, MailStore } from './ports.ts'

export class DeadLetters {
  readonly #store: MailStore
  /** The numbers of the dead letters by peer, the oldest first. */
  readonly #byPeer = new Map<AgentId, number[]>()
  readonly #paths: Map<number, MailPathName>
  #count = 0

  constructor(store: MailStore) {
    this.#store = store
    this.#paths = new Map(keptDeadPaths(store))
    for (let after = 0; ; ) {
      const letters = store.deadLetters(after, pageMax)
      for (const { peer, number } of letters) this.#note(peer, number)
      const last = letters.at(-1)
      if (last === undefined) return
      after = last.number
    }
  }

  get count(): number {
    return this.#count
  }

  /** `path` is the one that outgoing mail has asked for. */
  bury(letter: Omit<DeadLetter, 'number'>, path?: PathWish): void {
    if (this.#count >= deadLettersMax) this.#forgetOne()
    const number = this.#store.bury(letter)
    this.#note(letter.peer, number)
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
    return this.#store.deadLetters(after, messagesMax)
  }

  /** Removes a dead letter and returns it. */
  take(number: number): DeadLetter | undefined {
    const [letter] = this.#store.deadLetters(number - 1, 1)
    if (letter?.number !== number) return undefined
    this.#forget(letter.peer, number)
    return letter
  }

  #note(peer: AgentId, number: number): void {
    const numbers = this.#byPeer.get(peer)
    if (numbers === undefined) this.#byPeer.set(peer, [number])
    else numbers.push(number)
    this.#count += 1
  }

  #forgetOne(): void {
    let most: [AgentId, number[]] | undefined
    for (const entry of this.#byPeer) if (entry[1].length > (most?.[1].length ?? 0)) most = entry
    if (most !== undefined) this.#forget(most[0], most[1][0] as number)
  }

  #forget(peer: AgentId, number: number): void {
    const numbers = this.#byPeer.get(peer)
    const at = numbers?.indexOf(number) ?? -1
    if (numbers === undefined || at === -1) return
    numbers.splice(at, 1)
    if (numbers.length === 0) this.#byPeer.delete(peer)
    this.#count -= 1
    this.#store.forget(number)
    if (this.#paths.delete(number)) keepDeadPath(this.#store, number, undefined)
  }
}

const pageMax = 100
