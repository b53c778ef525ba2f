// Histories of `agent.vault`. The copies are compared with the model after each step.

import { type Vault, verifyProof } from '@myelin/vault'
import { Follower } from './follower.ts'
import { demand, type Play } from './play.ts'
import { type Fate, fingerprint, sampleOf } from './samples.ts'
import type { Player, Subject } from './steps.ts'
import { Copies, everything, syncMs } from './vault-copies.ts'
import { founder, tenant } from './vault-model.ts'
import { copies, drawVaultSteps, keys, type VaultStep } from './vault-steps.ts'
import { Writes } from './vault-writes.ts'

export const vault: Subject<VaultStep> = {
  agents: copies,
  draw: drawVaultSteps,
  found: async () => {},
  begin: async (play) => {
    const shared = new Copies(play)
    await shared.share()
    return new VaultPlayer(play, shared)
  },
}

class VaultPlayer implements Player<VaultStep> {
  readonly #play: Play
  readonly #copies: Copies
  readonly #writes: Writes
  readonly #followers: Follower[] = []

  constructor(play: Play, copies: Copies) {
    this.#play = play
    this.#copies = copies
    this.#writes = new Writes(play, copies)
  }

  async afterFault(): Promise<void> {
    await this.#copies.reopen()
  }

  async play(step: VaultStep): Promise<void> {
    const { at, form, edits } = step
    const copy = this.#copies.at(at)
    const plays: Record<VaultStep['do'], () => unknown> = {
      write: () => this.#writes.burst(at, edits.slice(0, 1)),
      burst: () => this.#writes.burst(at, edits),
      transaction: () => this.#writes.transaction(at, edits, form),
      addTogether: () => this.#writes.addTogether(edits[0]),
      bulk: () => this.#writes.bulk(at, 4096 + (form % 2)),
      watch: () => this.#watch(step),
      revoke: () => this.#revokeOrPermit(),
      clean: async () => {
        const outcome = await this.#play.call({ at, what: 'clean' }, () => copy.clean(0))
        this.#copies.model.clean(at)
        if (outcome.is === 'done' && outcome.value.batches + outcome.value.removed > 0)
          this.#play.counts.snapshots += 1
      },
      check: async () => {
        const found = await this.#play.surely(at, 'check', () =>
          this.#play.world.at(at).vault.check(this.#copies.name),
        )
        demand(found.isWhole, 'a sound copy counts as damaged', found)
      },
      prove: () => this.#prove(at, sampleOf(keys, edits[0].key)),
      ask: () => this.#ask(at, sampleOf(keys, edits[0].key)),
      open: async () => {
        const { vault } = this.#play.world.at(at)
        const found = await Promise.all([
          vault.open(this.#copies.name),
          vault.open(copy.id),
          vault.join(this.#copies.name),
        ])
        const listed = (await vault.list()).filter(({ name }) => name === this.#copies.name)
        demand(
          found.every(({ id }) => id === copy.id) && listed.length === 1,
          'one name means two vaults',
        )
      },
    }
    await plays[step.do]()
    await this.#copies.compare()
  }

  async finish(): Promise<void> {
    const play = this.#play
    for (const follower of this.#followers) {
      const { at, prefix } = follower.watching
      const copy = this.#copies.at(at)
      const entries = new Map(copy.keys().map((key) => [key, fingerprint(copy.get(key))]))
      await play.until(() => {
        follower.compare(entries)
        const own = this.#writes.sets.filter(
          (set) => set.at === at && set.calledAt > follower.sinceAt && set.key.startsWith(prefix),
        )
        for (const { key, value } of follower.hasReset ? [] : own)
          demand(
            follower.changes.some((one) => one.key === key && one.value === value),
            'a watcher misses a change',
            { key, value },
          )
      }, syncMs)
      await follower.replay(entries)
      await follower.end()
    }
    if (this.#copies.model.isRevoked) await this.#revokeOrPermit()
    await this.#copies.compare()
    await this.#writes.deleteAll(play.number % copies)
    await this.#copies.compare()
  }

  #watch({ at, form, edits }: VaultStep): void {
    const { value: key, fate } = sampleOf(keys, edits[0].key)
    const prefix = form % 2 === 0 || fate !== 'taken' ? '' : ([...key][0] as string)
    const [after, pauseMs] = [form % 5 < 2 ? '' : undefined, form % 7 === 1 ? 50 : 0]
    const { world } = this.#play
    const [name, first, agent] = [this.#copies.name, this.#copies.at(at), world.at(at)]
    async function* reopened(options: Parameters<Vault['changes']>[0]) {
      yield* (await world.at(at).vault.get(name)).changes(options)
    }
    const open = (options: Parameters<Vault['changes']>[0]) =>
      world.at(at) === agent ? first.changes(options) : reopened(options)
    this.#followers.push(new Follower(this.#play, { at, prefix, after, pauseMs, open }))
  }

  /** Rights are granted again only when all are there, since the guide leaves open what counts in between. */
  async #revokeOrPermit(): Promise<void> {
    const { stopped, cutOff } = this.#play.world
    const { isRevoked } = this.#copies.model
    if (isRevoked ? stopped.size + cutOff.size > 0 : stopped.has(founder)) return
    const permit = async () =>
      await this.#copies
        .at(founder)
        .permit(this.#play.world.at(tenant).id, isRevoked ? everything : [])
    await this.#play.surely(founder, isRevoked ? 'permit cem' : 'revoke cem', permit)
    if (!isRevoked) return this.#copies.model.revoke(await this.#play.connected())
    this.#copies.model.permit()
    // What the agent writes before it has heard of its new rights falls under the revocation.
    const countAt = (at: number) => this.#copies.at(at).consents().length
    const hasHeard = () => demand(countAt(tenant) === countAt(founder), 'new rights do not arrive')
    await this.#play.until(hasHeard, syncMs)
  }

  async #prove(at: number, { value: key, fate }: { value: string; fate: Fate }): Promise<void> {
    const copy = this.#copies.at(at)
    if (fate !== 'taken' || copy.get(key) === undefined) return
    const proven = verifyProof(await this.#play.surely(at, 'prove', () => copy.prove(key)))
    demand(proven.ok && proven.value.key === key, 'a proof is not valid', proven)
    const [value, last] = [fingerprint(copy.get(key)), copy.history(key).at(-1)]
    demand(last !== undefined, 'an entry has no history')
    for (const one of [proven.value, last])
      demand(
        one.kind !== 'set' || typeof one.value === 'number' || fingerprint(one.value) === value,
        'a proof or the history ends on another value than get',
        one,
      )
  }

  async #ask(at: number, { value: key, fate }: { value: string; fate: Fate }): Promise<void> {
    const { world } = this.#play
    if (at === founder || fate !== 'taken' || world.cutOff.size + world.stopped.size > 0) return
    const mayAsk = at !== tenant || !this.#copies.model.isRevoked
    const ask = () =>
      world.at(at).vault.ask(world.at(founder).id, { vault: this.#copies.name, key })
    const answer = await this.#play.surely(at, `ask ${fingerprint(key)}`, ask)
    const value = mayAsk ? this.#copies.at(founder).get(key) : undefined
    demand(fingerprint(answer?.value) === fingerprint(value), 'ask gives another value than get', {
      answer: answer?.value,
      value,
    })
  }
}
