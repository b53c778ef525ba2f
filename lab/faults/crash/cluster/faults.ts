// What happens to a cluster in one round of the test: members are killed and stand still, and the network between them loses
// packets or falls apart. Every round ends with all of it mended.

import type { ClusterMember } from './member.ts'

export type FaultKind = 'kills' | 'stops' | 'partitions' | 'lossy networks'

const lossPercent = 20

/** Faults of the network need a namespace for each member. */
export class Faults {
  readonly counts: Record<FaultKind, number> = {
    kills: 0,
    stops: 0,
    partitions: 0,
    'lossy networks': 0,
  }
  readonly #members: readonly ClusterMember[]

  constructor(members: readonly ClusterMember[]) {
    this.#members = members
  }

  /** Kills at least one member, and resolves when all are there again. */
  async strike(leader: string | undefined): Promise<void> {
    const members = this.#members
    const hasNetwork = members.every(({ machine }) => machine !== undefined)
    if (hasNetwork && chance(0.5)) {
      if (chance(0.5)) this.#lose()
      else this.#part()
    }
    const stopped = chance(0.3) ? pick(members) : undefined
    if (stopped !== undefined) this.counts.stops += 1
    stopped?.signal('SIGSTOP')
    await pause(400)
    await Promise.all(this.#victims(leader).map((member) => this.#kill(member)))
    stopped?.signal('SIGCONT')
    this.#mend()
  }

  /** Mostly one, which often leads. Sometimes all, as when a building loses its power. */
  #victims(leader: string | undefined): readonly ClusterMember[] {
    const members = this.#members
    if (chance(0.1)) return members
    if (chance(0.2)) return [...new Set([pick(members), ...members.filter(() => chance(0.5))])]
    const leading = members.filter(({ name }) => name === leader)
    return [leading[0] !== undefined && chance(0.5) ? leading[0] : pick(members)]
  }

  async #kill(member: ClusterMember): Promise<void> {
    await pause(300)
    await member.kill()
    this.counts.kills += 1
    await pause(1500)
    await member.start()
  }

  #lose(): void {
    this.counts['lossy networks'] += 1
    for (const { machine } of this.#members)
      machine?.run('nft', ['-f', '-'], filter(`numgen random mod 100 < ${lossPercent} drop`))
  }

  /** In two parts, or one that hears nobody but is heard. */
  #part(): void {
    this.counts.partitions += 1
    const side = new Set(this.#members.filter(() => chance(0.4)))
    const isOneWay = chance(0.3)
    for (const [i, { machine }] of this.#members.entries()) {
      const isInside = side.has(this.#members[i] as ClusterMember)
      if (isOneWay && !isInside) continue
      const others = this.#members.filter((other) => side.has(other) !== isInside)
      if (others.length === 0) continue
      const from = others.map((other) => addressOf(this.#members.indexOf(other)))
      machine?.run('nft', ['-f', '-'], filter(`ip saddr { ${from.join(', ')} } drop`))
    }
  }

  #mend(): void {
    for (const { machine } of this.#members) machine?.run('nft', ['flush', 'ruleset'])
  }
}

/** The address of a member in the network of the test. */
export const addressOf = (index: number): string => `10.0.0.${index + 1}`

const filter = (rule: string) => `
  table inet faults {
    chain in { type filter hook input priority 0; iifname "lan" ${rule}; }
  }`

const chance = (probability: number) => Math.random() < probability

function pick<Item>(items: readonly Item[]): Item {
  return items[Math.floor(Math.random() * items.length)] as Item
}

const pause = (msMax: number) =>
  new Promise((resolve) => setTimeout(resolve, Math.random() * msMax))
