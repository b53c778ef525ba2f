// The model of a vault: a list of all writes in the order of their time, each with the agents that know it. An entry
// of a copy is what the writes that it knows make of it, one after the other.

import { fingerprint } from './samples.ts'

export interface Edit {
  readonly kind: 'set' | 'delete' | 'add' | 'append'
  readonly key: string
  /** A fingerprint. */
  readonly value: string
  /** The amount, or the value if it is a number. */
  readonly number: number | undefined
}

interface Known {
  readonly knownBy: Set<number>
}

interface Write extends Edit, Known {
  readonly by: number
  /** The writes that its writer knew. */
  readonly saw: ReadonlySet<Write>
  /** The revocation that voids it at each copy which knows that. */
  voidedBy: Known | undefined
  /** The agents that have cleaned while they knew it. */
  readonly cleanedBy: Set<number>
}

export const founder = 0
/** The agent whose rights are revoked and granted again. */
export const tenant = 2

export class VaultModel {
  readonly #writes: Write[] = []
  readonly #revocations: Known[] = []
  #revocation: Known | undefined

  get isRevoked(): boolean {
    return this.#revocation !== undefined
  }

  get keys(): readonly string[] {
    return [...new Set(this.#writes.map(({ key }) => key))]
  }

  write(by: number, edits: readonly Edit[]): void {
    const voidedBy = by === tenant ? this.#revocation : undefined
    for (const edit of edits) {
      const saw = new Set(this.#writes.filter(({ knownBy }) => knownBy.has(by)))
      this.#writes.push({
        ...edit,
        by,
        saw,
        voidedBy,
        cleanedBy: new Set(),
        knownBy: new Set([by]),
      })
    }
  }

  clean(at: number): void {
    for (const { knownBy, cleanedBy } of this.#writes) if (knownBy.has(at)) cleanedBy.add(at)
  }

  /** The founder first gets what the members have that it can reach. */
  revoke(reachable: readonly number[]): void {
    if (reachable.includes(founder)) this.meet(reachable.filter((at) => at !== tenant))
    this.#revocation = { knownBy: new Set([founder]) }
    this.#revocations.push(this.#revocation)
    for (const write of this.#writes)
      if (write.by === tenant && !write.knownBy.has(founder)) write.voidedBy ??= this.#revocation
  }

  permit(): void {
    this.#revocation = undefined
  }

  /** Agents that are connected learn from each other, except one that they know to be revoked. */
  meet(agents: readonly number[]): void {
    const isOut = agents.some((at) => this.#revocation?.knownBy.has(at))
    const members = agents.filter((at) => at !== tenant || !isOut)
    for (const { knownBy } of [...this.#writes, ...this.#revocations])
      if (members.some((at) => knownBy.has(at))) for (const at of members) knownBy.add(at)
  }

  /**
   * Whether `get` may give this at a copy. An amount that was added before the last `set`, but which its writer did not
   * know, may count or not. One that meets something else than a number may count from 0, or not at all.
   */
  allows(at: number, key: string, value: unknown): boolean {
    const writes = this.#known(at, key)
    const { base, before, after } = partsOf(writes)
    // A deletion that the founder has erased no longer wins over the writes that the founder did not have.
    const isErased = base?.kind === 'delete' && base.cleanedBy.has(founder)
    const kept = [...before.filter(({ cleanedBy }) => !cleanedBy.has(founder)), ...after]
    return this.#gives(writes, value) || (isErased && this.#gives(kept, value))
  }

  #gives(writes: readonly Write[], value: unknown): boolean {
    const { base, before, after } = partsOf(writes)
    const sure = after.filter(({ kind }) => kind === 'add')
    const unsure = before.filter((write) => write.kind === 'add' && !base?.saw.has(write))
    const isOther = base?.kind === 'set' && base.number === undefined
    if ((sure.length === 0 || isOther) && fingerprint(value) === (base?.value ?? 'undefined'))
      return true
    let choices = [sure]
    for (const one of unsure) choices = choices.flatMap((adds) => [adds, [...adds, one]])
    return (
      typeof value === 'number' &&
      choices.some((adds) => adds.length > 0 && isSum(value, [base, ...adds]))
    )
  }

  /**
   * The fingerprints of the updates of a document, sorted. The last `set` or `delete` ends those that its writer had.
   * Those that only another one had count again, unless they were cleaned: `sure` leaves these out.
   */
  updates(at: number, key: string): Record<'all' | 'sure', readonly string[]> {
    const writes = this.#known(at, key)
    const { base } = partsOf(writes)
    const all = writes.filter((one) => one.kind === 'append' && !base?.saw.has(one))
    const isCleaned = (update: Write) =>
      this.#writes.some(
        (one) => one.key === key && isReset(one) && one.saw.has(update) && one.cleanedBy.size > 0,
      )
    const texts = (some: readonly Write[]) => some.map(({ value }) => value).sort()
    return { all: texts(all), sure: texts(all.filter((one) => !isCleaned(one))) }
  }

  #known(at: number, key: string): readonly Write[] {
    return this.#writes.filter(
      (one) => one.key === key && one.knownBy.has(at) && !one.voidedBy?.knownBy.has(at),
    )
  }
}

function isReset({ kind }: Write): boolean {
  return kind === 'set' || kind === 'delete'
}

function partsOf(writes: readonly Write[]) {
  const last = writes.findLastIndex(isReset)
  return {
    base: writes[last],
    before: writes.slice(0, Math.max(0, last)),
    after: writes.slice(last + 1),
  }
}

/** Sums of floating-point numbers depend a little on their order. */
function isSum(value: number, terms: readonly (Edit | undefined)[]): boolean {
  const numbers = terms.map((term) => term?.number ?? 0)
  const sum = numbers.reduce((a, b) => a + b)
  const largest = Math.max(...numbers.map(Math.abs))
  return Object.is(value, sum) || Math.abs(value - sum) <= largest * 1e-12
}
