// Who claims a name in a mesh with bounded views. The members that this agent knows say nothing about
// the others, so a name counts only after a lookup.

import { type BoundedMembership, type Member, nameKey, prefixKey } from '@myelin/overlay'

export class MeshNames {
  readonly #finder: BoundedMembership['finder']

  constructor(finder: BoundedMembership['finder']) {
    this.#finder = finder
  }

  /** The age of the last lookup in ms; infinite if there was none. */
  ageMs(name: string): number {
    const key = nameKey(name)
    const isAsked = this.#finder.providers(key).length > 0 || this.#finder.ageMs(key) === Infinity
    return this.#finder.ageMs(isAsked ? key : prefixKey(name))
  }

  /** Looks for the members with this name, and if there is none, for those below it. */
  lookUp(name: string): Promise<void> {
    const { searches } = this.#finder
    return new Promise((resolve) =>
      searches.search(nameKey(name), () => {
        if (this.claimants(name).length > 0) resolve()
        else searches.search(prefixKey(name), resolve)
      }),
    )
  }

  /** False if the last lookup has reached no member. */
  isAnswered(name: string): boolean {
    return this.#finder.isAnswered(nameKey(name))
  }

  claimants(name: string): Member[] {
    return this.#finder.providers(nameKey(name))
  }

  /** Whether more members claim the name than a lookup returns. */
  isCrowded(name: string): boolean {
    return this.#finder.isCrowded(nameKey(name))
  }

  below(prefix: string): Member[] {
    return this.#finder.providers(prefixKey(prefix))
  }
}
