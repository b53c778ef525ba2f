// A router that maps and filters UDP ports, in the classes of RFC 3489 §5.

/** The last two are symmetric: they take a new port for each destination. */
export type NatKind = 'full-cone' | 'restricted' | 'port-restricted' | 'sequential' | 'random'

interface Mapping {
  readonly inner: number
  readonly outer: number
  readonly sentTo: Set<string>
}

export class SimulatedNat {
  readonly #kind: NatKind
  readonly #byFlow = new Map<string, Mapping>()
  readonly #byOuter = new Map<number, Mapping>()

  constructor(kind: NatKind) {
    this.#kind = kind
  }

  /** Returns the port from which the packet leaves. */
  outbound(inner: number, to: string): number {
    const isSymmetric = this.#kind === 'sequential' || this.#kind === 'random'
    const flow = isSymmetric ? `${inner} ${to}` : `${inner}`
    const mapping = this.#byFlow.get(flow) ?? { inner, outer: this.#nextPort(), sentTo: new Set() }
    this.#byFlow.set(flow, mapping)
    this.#byOuter.set(mapping.outer, mapping)
    mapping.sentTo.add(this.#filterKey(to))
    return mapping.outer
  }

  /** Returns the port of the machine, or undefined if the packet is dropped. */
  inbound(outer: number, from: string): number | undefined {
    const mapping = this.#byOuter.get(outer)
    return mapping?.sentTo.has(this.#filterKey(from)) ? mapping.inner : undefined
  }

  #filterKey(address: string): string {
    if (this.#kind === 'full-cone') return ''
    return this.#kind === 'restricted' ? address.replace(/\d+$/, '') : address
  }

  /** The random step has no factor in common with the range, so no port comes twice. */
  #nextPort(): number {
    const step = this.#kind === 'random' ? 24_593 : 1
    return 1_024 + ((20_000 + step * this.#byOuter.size) % 64_512)
  }
}
