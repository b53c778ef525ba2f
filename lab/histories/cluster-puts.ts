// The puts of a history of a cluster, and what its watchers have to see of them.

import type { Entry } from './cluster-model.ts'
import type { Follower } from './follower.ts'
import { demand, type Play } from './play.ts'

/** A key that no sample begins like, and that the model leaves out. */
export const filler = '~filler'
const oddConditions = [-1, 1.5, Number.NaN, 2 ** 40]

export class Puts {
  /** Every put that may have taken effect. */
  readonly all: (Entry & { readonly calledAt: number })[] = []
  readonly #play: Play

  constructor(play: Play) {
    this.#play = play
  }

  checkChanges(follower: Follower, entries: ReadonlyMap<string, string>): void {
    follower.compare(entries)
    const changes = follower.changes.filter(({ key }) => key !== filler)
    let last = 0
    for (const { kind, cursor, revision = 0 } of changes) {
      // The entries that follow a reset have the revisions of their puts, in any order.
      const isReplayed = kind === 'reset' || cursor === '' || last < 0
      demand(isReplayed || revision > last, 'a watcher gets changes out of order or twice', {
        last,
        revision,
      })
      last = !isReplayed ? revision : cursor === '' ? -1 : 0
    }
    // A copy that lags behind may still get changes of the history before.
    const first = Math.min(...this.all.map(({ revision }) => revision ?? Infinity))
    const own = changes.filter(({ revision = 0 }) => revision >= first)
    for (const { kind, key, value, revision = 0 } of this.#play.isTroubled ? [] : own)
      demand(
        kind !== 'set' || this.wasPut(key, value, revision),
        'a watcher sees what was never put',
        { key, value, revision },
      )
    // Only the reset that the follower has asked for at its start excuses nothing that comes after it.
    if (
      follower.changes.some(
        ({ kind }, i) => kind === 'reset' && (i > 0 || follower.watching.after !== ''),
      )
    )
      return
    const since = follower.hasReset ? follower.beganAt : follower.sinceAt
    for (const { key, revision, calledAt } of this.all) {
      const isDue =
        revision !== null && calledAt > since && key.startsWith(follower.watching.prefix)
      demand(
        !isDue || changes.some((one) => one.revision === revision),
        'a watcher misses a change',
        { key, revision },
      )
    }
  }

  wasPut(key: string, value: string, revision: number): boolean {
    return this.all.some(
      (put) => put.key === key && put.value === value && (put.revision ?? revision) === revision,
    )
  }

  /** No key, the latest revision that a put was told, the first one, or a number that is no revision. */
  conditionOf(key: string, form: number): number {
    const told = this.all.flatMap((put) =>
      put.key === key && put.revision !== null ? [put.revision] : [],
    )
    const odd = oddConditions[Math.floor(form / 12) % oddConditions.length]
    return (form % 12 < 3 ? 0 : form % 12 < 9 ? told.at(-1) : form % 12 < 11 ? told[0] : odd) ?? 0
  }
}
