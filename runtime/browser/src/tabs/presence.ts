// A tab holds a Web Lock for each of its links, until the link has ended and the mail that came by it has too.
// The browser frees the locks of a tab that closes or crashes.

import { holdLock } from '../home/locks.ts'

export class Presence {
  readonly #prefix: string

  constructor(home: string) {
    this.#prefix = `myelin-tab ${JSON.stringify(home)} `
  }

  /** Resolves with the function that frees the lock. */
  hold(link: string): Promise<() => void> {
    return holdLock(this.#prefix + link, {})
  }

  whenGone(link: string): Promise<void> {
    return navigator.locks.request(this.#prefix + link, { mode: 'shared' }, () => {})
  }

  /** The links of all tabs. */
  async links(): Promise<string[]> {
    const { held = [] } = await navigator.locks.query()
    const names = held.map(({ name = '' }) => name).filter((name) => name.startsWith(this.#prefix))
    return names.map((name) => name.slice(this.#prefix.length))
  }
}
