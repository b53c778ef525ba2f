// The paths that the mails of a lane have to take. Those that hide something are stored: after a restart, another
// path would show it.

import type { AgentId } from '@myelin/identity'
import { hides, pathOf } from './hidden-paths.ts'
import type { PathRequest } from './path-choice.ts'
import type { LaneName, MailPathName, MailStore } from './ports.ts'

const prefix = 'way/'

export class PathRequests {
  readonly #lane: LaneName
  readonly #store: Pick<MailStore, 'note'>
  readonly #paths = new Map<number, PathRequest>()

  constructor(lane: LaneName, store: Pick<MailStore, 'note'>) {
    this.#lane = lane
    this.#store = store
  }

  get size(): number {
    return this.#paths.size
  }

  get(sequence: number): PathRequest | undefined {
    return this.#paths.get(sequence)
  }

  /** The wish of a mail with this number or a higher one, if any has one. */
  from(sequence: number): PathRequest | undefined {
    return this.#paths.entries().find(([one]) => one >= sequence)?.[1]
  }

  set(sequence: number, path: PathRequest): void {
    this.#paths.set(sequence, path)
    if (hides(path)) this.#store.note(this.#keyOf(sequence), path)
  }

  delete(sequence: number): void {
    const path = this.#paths.get(sequence)
    if (path === undefined) return
    this.#paths.delete(sequence)
    if (hides(path)) this.#store.note(this.#keyOf(sequence), undefined)
  }

  #keyOf(sequence: number): string {
    const { to, priority } = this.#lane
    return `${prefix}${to}/${priority}/${sequence}`
  }
}

export interface StoredPathRequest extends LaneName {
  readonly sequence: number
  readonly path: MailPathName
}

/** What an earlier run has stored. */
export function* storedRequests(store: Pick<MailStore, 'notes'>): Generator<StoredPathRequest> {
  for (const [key, text] of store.notes(prefix)) {
    const [, to, priority, sequence] = key.split('/')
    const path = pathOf(text)
    if (path === undefined) continue
    yield {
      to: to as AgentId,
      priority: priority as StoredPathRequest['priority'],
      sequence: Number(sequence),
      path,
    }
  }
}
