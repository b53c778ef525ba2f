// Who claims a name in a mesh with bounded views.

import type { NameLookups } from '@myelin/feature'
import { type BoundedMembership, type Member, nameKey, prefixKey } from '@myelin/overlay'

export class MeshNames implements NameLookups {
  readonly #finder: BoundedMembership['finder']

  constructor(finder: BoundedMembership['finder']) {
    this.#finder = finder
  }

  ageMs(name: string): number {
    const key = nameKey(name)
    const isAsked = this.#finder.providers(key).length > 0 || this.#finder.ageMs(key) === Infinity
    return this.#finder.ageMs(isAsked ? key : prefixKey(name))
  }

  lookUp(name: string): Promise<void> {
    const { searches } = this.#finder
    return new Promise((resolve) =>
      searches.search(nameKey(name), () => {
        if (this.claimants(name).length > 0) resolve()
        else searches.search(prefixKey(name), resolve)
      }),
    )
  }

  isAnswered(name: string): boolean {
    return this.#finder.isAnswered(nameKey(name))
  }

  claimants(name: string): Member[] {
    return this.#finder.providers(nameKey(name))
  }

  isCrowded(name: string): boolean {
    return this.#finder.isCrowded(nameKey(name))
  }

  below(prefix: string): Member[] {
    return this.#finder.providers(prefixKey(prefix))
  }
}
