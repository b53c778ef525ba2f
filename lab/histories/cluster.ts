// Histories of `agent.cluster`: its values are linearizable, and its watchers miss nothing without a reset.

import { Agreements } from './cluster-agreements.ts'
import { type ClusterKind, Members, startAt } from './cluster-members.ts'
import { changed, conditionFailed, type Entry, listed, noValues, read } from './cluster-model.ts'
import { filler, Puts } from './cluster-puts.ts'
import { type ClusterStep, drawClusterSteps, keys, values } from './cluster-steps.ts'
import { Follower } from './follower.ts'
import { Orders } from './orders.ts'
import { demand, type Outcome, type Play } from './play.ts'
import { type Fate, fingerprint, sampleOf, scribble, worstOf } from './samples.ts'
import type { Player, Subject } from './steps.ts'

type Written = Outcome<{ readonly isDone: boolean; readonly revision: number }>

export function clusterOf(kind: ClusterKind): Subject<ClusterStep> {
  const agents = kind === 'pbft' ? 5 : 4
  return {
    agents,
    draw: drawClusterSteps,
    found: async (world) => {
      await Promise.all(Array.from({ length: agents - 1 }, (_, at) => startAt(world, kind, at)))
      await world.at(0).cluster.list()
    },
    begin: async (play) => new ClusterPlayer(play, kind),
  }
}

class ClusterPlayer implements Player<ClusterStep> {
  readonly #play: Play
  readonly #kind: ClusterKind
  readonly #orders = new Orders(noValues)
  readonly #agreements: Agreements
  readonly #members: Members
  readonly #followers: Follower[] = []
  readonly #puts: Puts
  readonly #snapshotsBefore: number
  readonly #unknownBefore: number
  #marks = 0

  constructor(play: Play, kind: ClusterKind) {
    this.#play = play
    this.#kind = kind
    this.#unknownBefore = play.counts.unknown
    this.#puts = new Puts(play)
    this.#agreements = new Agreements(play)
    this.#members = new Members(play, kind)
    this.#snapshotsBefore = this.#snapshots()
  }

  async play(step: ClusterStep): Promise<void> {
    const { at, form } = step
    const { value: key, fate } = sampleOf(keys, step.key)
    const prefix =
      form % 2 === 0 || typeof key !== 'string'
        ? ''
        : key.slice(0, form % 3 === 0 ? undefined : form % 3)
    const plays: Record<ClusterStep['do'], () => unknown> = {
      put: () => this.#put(step, undefined),
      putIf: () => this.#put(step, this.#puts.conditionOf(key, form)),
      delete: () => this.#delete(at, key, fate, undefined),
      deleteIf: () => this.#delete(at, key, fate, this.#puts.conditionOf(key, form)),
      get: () => this.#get(at, key, fate),
      getLocal: () => this.#getLocal(at, key, fate),
      list: () => this.#list(at, prefix, prefix.isWellFormed() ? worstOf(fate) : 'either'),
      watch: () => this.#watch(step, fate === 'taken' && prefix.isWellFormed() ? prefix : ''),
      lock: () => this.#agreements.lock(step),
      propose: () => this.#agreements.propose(step),
      vote: () => this.#agreements.vote(step),
      transfer: () => this.#transfer(step),
      join: async () => (await this.#members.join(at)) && this.#get(this.#members.guest, key, fate),
      addAbsent: () => this.#members.addAbsent(at),
      flood: () => this.#flood(at),
    }
    await plays[step.do]()
  }

  async finish(): Promise<void> {
    const play = this.#play
    const founders = [...play.world.agents.keys()].slice(0, -1)
    // PBFT repeats a request that was given up after as long as it has waited, and behind later ones.
    if (this.#kind === 'pbft' && play.counts.unknown > this.#unknownBefore)
      await play.world.sleep(play.moment())
    // What an agent had under way is decided when its next write is.
    for (const at of play.isTroubled ? founders : [])
      await play.surely(at, 'delete the filler', () => this.#cluster(at).delete(filler))
    await this.#members.finish()
    const entries = new Map<string, string>()
    const all = await this.#again(() => this.#list(0, '', 'taken'))
    for (const [i, key] of all.entries())
      entries.set(key, await this.#again(() => this.#get((i + 1) % founders.length, key, 'taken')))
    this.#orders.check()
    this.#agreements.check()
    this.#agreements[Symbol.dispose]()
    for (const follower of this.#followers) {
      await play.until(() => this.#puts.checkChanges(follower, entries), 40_000)
      await follower.replay(entries)
      await follower.end()
    }
    await Promise.all(
      all.map((key) => play.surely(0, 'delete', () => this.#cluster(0).delete(key))),
    )
    // The next history begins with every copy empty.
    await play.until(async () => {
      for (const at of founders)
        for (const key of new Set(this.#puts.all.map(({ key }) => key)))
          demand(
            !(await this.#cluster(at)
              .get(key, { isLocal: true })
              .catch(() => undefined)),
            'a copy keeps a deleted key',
          )
    })
    play.counts.snapshots += this.#snapshots() - this.#snapshotsBefore
  }

  async #put(step: ClusterStep, condition: number | undefined): Promise<void> {
    this.#marks += 1
    const [name, sample] = [sampleOf(keys, step.key), sampleOf(values, step.value, this.#marks)]
    const [key, value] = [name.value, fingerprint(sample.value)]
    const fate = worstOf(name.fate, sample.fate, fateOf(condition))
    // A put that is too large may still be told that its condition fails.
    const call = {
      at: step.at,
      what: `put ${fingerprint(key)} ${value} if ${condition}`,
      fate: condition === undefined || fate === 'taken' ? fate : 'either',
    }
    const put = { key, value, revision: null as number | null, calledAt: this.#play.moment() }
    this.#puts.all.push(put)
    const options = condition === undefined ? {} : { if: condition }
    const outcome = await this.#play.call(call, () =>
      this.#cluster(step.at).put(key, sample.value, options),
    )
    scribble(sample.value)
    if (outcome.is === 'done' && outcome.value.isDone) put.revision = outcome.value.revision
    else if (outcome.is !== 'unknown') this.#puts.all.splice(this.#puts.all.indexOf(put), 1)
    this.#written(outcome, key, { key, value, revision: put.revision }, condition)
  }

  async #delete(at: number, key: string, fate: Fate, condition: number | undefined): Promise<void> {
    const call = {
      at,
      what: `delete ${fingerprint(key)} if ${condition}`,
      fate: worstOf(fate, fateOf(condition)),
    }
    const options = condition === undefined ? {} : { if: condition }
    const outcome = await this.#play.call(call, () => this.#cluster(at).delete(key, options))
    this.#written(outcome, key, undefined, condition)
  }

  #written(
    outcome: Written,
    key: string,
    entry: Entry | undefined,
    condition: number | undefined,
  ): void {
    if (outcome.is === 'refused') return
    if (outcome.is !== 'done' || outcome.value.isDone)
      this.#orders.add(outcome, changed(key, entry, condition))
    else {
      demand(condition !== undefined, 'a write without a condition is not done', outcome.value)
      this.#orders.add(outcome, conditionFailed(key, condition))
      this.#orders.add(outcome, read(key, outcome.value.revision))
    }
  }

  async #get(at: number, key: string, fate: Fate): Promise<string | undefined> {
    const outcome = await this.#play.call({ at, what: `get ${fingerprint(key)}`, fate }, () =>
      this.#cluster(at).get(key),
    )
    if (outcome.is !== 'done') return undefined
    const value = fingerprint(outcome.value?.value)
    this.#orders.add(outcome, read(key, outcome.value?.revision ?? 0, value))
    scribble(outcome.value?.value)
    return value
  }

  async #getLocal(at: number, key: string, fate: Fate): Promise<void> {
    const call = { at, what: `get ${fingerprint(key)} locally`, fate }
    const outcome = await this.#play.call(call, () => this.#cluster(at).get(key, { isLocal: true }))
    // A member that has started again shows what it has applied, and that can be of an earlier history.
    if (outcome.is !== 'done' || outcome.value === undefined || this.#play.isTroubled) return
    demand(
      this.#puts.wasPut(key, fingerprint(outcome.value.value), outcome.value.revision),
      'a copy has a value that was never put',
    )
    scribble(outcome.value.value)
  }

  async #list(at: number, prefix: string, fate: Fate): Promise<readonly string[] | undefined> {
    const outcome = await this.#play.call({ at, what: `list ${fingerprint(prefix)}`, fate }, () =>
      this.#cluster(at).list(prefix),
    )
    if (outcome.is !== 'done') return undefined
    const found = outcome.value.filter((key) => key !== filler)
    this.#orders.add(outcome, listed(prefix, found))
    return found
  }

  #watch({ at, form }: ClusterStep, prefix: string): void {
    const [after, pauseMs] = [form % 5 < 2 ? '' : undefined, form % 7 === 1 ? 15 : 0]
    this.#followers.push(
      new Follower(this.#play, {
        at,
        prefix,
        after,
        pauseMs,
        open: (options) => this.#cluster(at).changes(options),
      }),
    )
  }

  async #transfer({ at, form }: ClusterStep): Promise<void> {
    const to = this.#play.world.at(form % 3).id
    await this.#play.call({ at, what: `transfer to ${form % 3}`, fate: 'either' }, () =>
      this.#cluster(at).transfer(to),
    )
  }

  /** Makes the store forget so much of its past that a member which was away cannot follow it. */
  async #flood(at: number): Promise<void> {
    const play = this.#play
    const put = (bytes: number) => this.#cluster(at).put(filler, new Uint8Array(bytes))
    const many = (count: number, bytes: number) =>
      Promise.all(Array.from({ length: count }, () => put(bytes)))
    await play.surely(at, 'flood', async () => {
      // Raft keeps 1,000 entries behind a snapshot, which comes after 16 MiB. PBFT has one every
      // 128 rounds, and keeps the rounds of the two before.
      if (this.#kind === 'raft') await many(1010, 1).then(() => many(17, 1_000_000))
      else for (let left = this.#kind === 'pbft' ? 390 : 3; left > 0; left -= 1) await put(1)
      await this.#cluster(at).delete(filler)
    })
    if (play.world.ground.compact === undefined) return
    await play.world.ground.compact()
    play.counts.snapshots += 1
  }

  async #again<Value>(work: () => Promise<Value | undefined>): Promise<Value> {
    let value: Value | undefined
    await this.#play.until(async () => {
      value = await work()
      demand(value !== undefined, 'the store does not recover')
    })
    return value as Value
  }

  #cluster(at: number) {
    return this.#play.world.at(at).cluster
  }

  #snapshots(): number {
    const { world } = this.#play
    return world.agents
      .slice(0, -1)
      .reduce((sum, _, at) => sum + world.snapshotNumber(at, 'cluster'), 0)
  }
}

function fateOf(condition: number | undefined): Fate {
  return condition === undefined || (Number.isInteger(condition) && condition >= 0)
    ? 'taken'
    : 'either'
}
