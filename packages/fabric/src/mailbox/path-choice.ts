// Chooses the path for mail: the best one that reaches the recipient now. The choice is made for
// every batch, so mail returns to a better path as soon as that works again.

import type { AgentId } from '@myelin/identity'
import type { MailPath, MailPathName, PathState } from './ports.ts'

/** The name of a path, or `auto` for the best one that is open. */
export type PathWish = MailPathName | 'auto'

/**
 * The paths that `auto` uses, the best first. Slow paths are used only if a message asks for them.
 */
const automatic: readonly MailPathName[] = ['direct', 'relay', 'bundle']

/** Which path mail to an agent takes, and why. */
export interface PathExplanation {
  readonly agent: AgentId
  /** Undefined if the mail waits in the outbox. */
  readonly path: MailPathName | undefined
  /** Why this path is used, or why the mail waits. */
  readonly reason: string
  /** The state of each path to the agent. */
  readonly paths: readonly (PathState & { readonly name: MailPathName })[]
}

export class PathChoice {
  readonly #paths: MailPath[] = []

  /**
   * Adds a path until disposed. Among several with the same name, the first that reaches the agent
   * is used.
   */
  add(path: MailPath): Disposable {
    this.#paths.push(path)
    this.#paths.sort((a, b) => rankOf(a.name) - rankOf(b.name))
    return { [Symbol.dispose]: () => void this.#paths.splice(this.#paths.indexOf(path), 1) }
  }

  /** Returns `wait` if a path is about to open that is better than all open ones. */
  choose(agent: AgentId, wish: PathWish = 'auto'): MailPath | 'wait' | undefined {
    for (const path of this.#paths) {
      if (wish === 'auto' ? !automatic.includes(path.name) : path.name !== wish) continue
      const { isOpen, isOpening } = path.reaches(agent)
      if (isOpen) return path
      if (isOpening === true) return 'wait'
    }
    return undefined
  }

  /** Tells the paths of a name that mail waits for them. */
  seek(agent: AgentId, wish: PathWish): void {
    for (const path of this.#paths) if (path.name === wish) path.seek?.(agent)
  }

  /** Tells all paths that there is mail for the agent, until disposed. */
  need(agent: AgentId): Disposable {
    const needs = this.#paths.map((path) => path.need?.(agent))
    return {
      [Symbol.dispose]: () => {
        for (const need of needs) need?.[Symbol.dispose]()
      },
    }
  }

  explain(agent: AgentId): PathExplanation {
    const paths = this.#paths.map((path) => ({ name: path.name, ...path.reaches(agent) }))
    const chosen = this.choose(agent)
    if (chosen === undefined) {
      const reason = 'no path reaches the agent now; mail waits in the outbox'
      return { agent, path: undefined, reason, paths }
    }
    if (chosen === 'wait') {
      const reason = 'a path is about to open; mail waits for it'
      return { agent, path: undefined, reason, paths }
    }
    const { name } = chosen
    const better = paths.filter((path) => rankOf(path.name) < rankOf(name))
    const names = [...new Set(better.map((path) => path.name))].join(' and ')
    const reason =
      names === ''
        ? 'it is the best path'
        : `it is the best open path; the reasons against ${names} are listed`
    return { agent, path: name, reason, paths }
  }
}

export function isBetterPath(one: MailPathName, other: MailPathName): boolean {
  return rankOf(one) < rankOf(other)
}

function rankOf(name: MailPathName): number {
  const rank = automatic.indexOf(name)
  return rank === -1 ? automatic.length : rank
}
