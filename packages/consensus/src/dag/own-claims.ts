// The claims of this member that are in progress. It learns how each has ended, even if it was away while the key went on to later
// versions: whoever builds on a vertex names it, and others keep the certificates of older versions for some time.

import type { NodeId } from '../raft/membership.ts'
import { type Decided, type Place, placeOf, type Vertex, type VertexId } from './messages.ts'
import type { DagOutput } from './output.ts'

export interface OwnClaimsParts {
  readonly id: NodeId
  readonly members: readonly NodeId[]
  readonly out: DagOutput
  idOf(vertex: Vertex): VertexId
  random(): number
}

export class OwnClaims {
  readonly #parts: OwnClaimsParts
  readonly #open = new Map<string, Vertex>()
  /** Claims whose places were given while this member was away. */
  readonly #missing = new Set<Vertex>()

  constructor(parts: OwnClaimsParts) {
    this.#parts = parts
  }

  get size(): number {
    return this.#open.size
  }

  at(place: Place): Vertex | undefined {
    return this.#open.get(placeOf(place))
  }

  add(vertex: Vertex): void {
    this.#open.set(placeOf(vertex), vertex)
  }

  isMissing(place: Place): boolean {
    const vertex = this.at(place)
    return vertex !== undefined && this.#missing.has(vertex)
  }

  /** Call this for each decision. */
  settle({ vertex: decided }: Decided): void {
    const { key, version, parents } = decided
    for (const vertex of this.#open.values()) {
      if (vertex.key !== key || vertex.version > version) continue
      if (vertex.version === version) this.#end(vertex, this.#parts.idOf(decided))
      else if (vertex.version === version - 1) this.#end(vertex, parents[0])
      else this.#missing.add(vertex)
    }
  }

  /** Asks another member for the places that this one has missed. */
  askOne(): void {
    const { members, id, out, random } = this.#parts
    const others = members.filter((member) => member !== id)
    for (const { key, version } of this.#missing)
      out.send({ kind: 'ask-place', key, version }, others[Math.floor(random() * others.length)])
  }

  #end(vertex: Vertex, winner: VertexId | undefined): void {
    this.#open.delete(placeOf(vertex))
    this.#missing.delete(vertex)
    this.#parts.out.ended({ vertex, isWon: this.#parts.idOf(vertex) === winner })
  }
}
