// The copies of a vault in a history. Each has to show what the model says of the writes that it knows, and connected
// copies have to be equal.

import type { Vault } from '@myelin/vault'
import { demand, type Play } from './play.ts'
import { fingerprint, scribble } from './samples.ts'
import { founder, tenant, VaultModel } from './vault-model.ts'

export const everything = [{ may: ['read', 'write', 'ask'] }] as const
/** How long connected copies may take to become equal, in ms. */
export const syncMs = 30_000
/** Creating a vault costs more than a history. The next ones find it empty, with its past. */
const historiesPerVault = 10

export class Copies {
  readonly name: string
  readonly model = new VaultModel()
  readonly #play: Play
  readonly #vaults: Vault[] = []

  constructor(play: Play) {
    this.#play = play
    this.name = `vault-${Math.floor(play.number / historiesPerVault)}`
  }

  at(at: number): Vault {
    return this.#vaults[at] as Vault
  }

  async share(): Promise<void> {
    const play = this.#play
    const { id: from, vault } = play.world.at(founder)
    const [last] = await vault.list()
    if (last?.name === this.name) return await this.reopen()
    for (const [at, { vault }] of last ? play.world.agents.entries() : [])
      await play.surely(at, 'forget', () => vault.forget(last?.name as string))
    const [one, other] = await Promise.all([vault.open(this.name), vault.open(this.name)])
    demand(one.id === other.id, 'one name means two vaults')
    const joining = play.world.agents.slice(1).map(async ({ id, vault }, i) => {
      await one.permit(id, everything)
      return await play.surely(
        i + 1,
        'join',
        async () => void (await vault.join(this.name, { from })),
      )
    })
    await Promise.all(joining)
    await this.reopen()
  }

  async reopen(): Promise<void> {
    const { agents, stopped } = this.#play.world
    for (const [at, { vault }] of agents.entries())
      if (!stopped.has(at)) this.#vaults[at] = await vault.get(this.name)
    await this.compare()
  }

  async compare(): Promise<void> {
    const play = this.#play
    const there = await play.connected()
    this.model.meet(there)
    const isJudged = (at: number) =>
      !play.world.stopped.has(at) && !(at === tenant && this.model.isRevoked)
    await play.world.sleep(20)
    await play.until(() => {
      const shown = this.#vaults.map((_, at) => (isJudged(at) ? this.#show(at) : undefined))
      const connected = there.filter(isJudged).map((at) => shown[at])
      demand(new Set(connected).size <= 1, 'connected copies differ', connected)
    }, syncMs)
  }

  /** Compares a copy with the model, and returns its entries as a text. */
  #show(at: number): string {
    const copy = this.#vaults[at] as Vault
    const entries = this.model.keys.toSorted().flatMap((key) => {
      const [value, updates] = [copy.get(key), copy.updates(key)]
      const [shown, seen] = [fingerprint(value), updates.map(fingerprint).sort()]
      demand(this.model.allows(at, key, value), 'get differs from the model', { at, key, value })
      const { all, sure } = this.model.updates(at, key)
      demand(includes(all, seen) && includes(seen, sure), 'updates differ from the model', {
        at,
        key,
        updates,
      })
      scribble([value, ...updates].reverse())
      return value === undefined && updates.length === 0 ? [] : [{ key, shown, seen }]
    })
    for (const prefix of ['', 'a']) {
      const [listed, present] = [
        copy.keys(prefix),
        entries.map(({ key }) => key).filter((key) => String(key).startsWith(prefix)),
      ]
      demand(fingerprint(listed) === fingerprint(present), 'keys differs from get', {
        at,
        listed,
        present,
      })
    }
    return JSON.stringify(entries)
  }
}

/** Whether a list has each item of another one at least as often. */
function includes(list: readonly string[], part: readonly string[]): boolean {
  const count = (items: readonly string[], item: string) =>
    items.filter((one) => one === item).length
  return part.every((item) => count(list, item) >= count(part, item))
}
