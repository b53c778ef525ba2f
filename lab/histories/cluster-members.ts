// Changes of members in a history of a cluster. The guest is added and removed while the others go on, and an agent
// that has not joined cannot be added.

import { demand, type Play } from './play.ts'
import { agentNames, type World } from './world.ts'

export type ClusterKind = 'raft' | 'pbft' | 'server'

/** Starts the cluster at one of its founders, or waits for it at the guest. */
export async function startAt(world: World, kind: ClusterKind, at: number): Promise<void> {
  const { cluster, id } = world.at(at)
  const founders = world.agents.slice(0, -1).map(({ id }) => id)
  if (kind === 'server')
    await cluster.start([], { at: world.ground.addressOf?.(agentNames[at] as string) })
  else if (kind === 'pbft') await cluster.start(founders, { tolerates: 'byzantine' })
  else if (founders.includes(id)) await cluster.start(founders)
  else await cluster.start([], { from: founders })
}

export class Members {
  readonly guest: number
  readonly #play: Play
  readonly #kind: ClusterKind
  #hasBegun = false
  #isInvited = false

  constructor(play: Play, kind: ClusterKind) {
    this.#play = play
    this.#kind = kind
    this.guest = play.world.agents.length - 1
  }

  /** Resolves to whether the guest is known to be a member. */
  async join(at: number): Promise<boolean> {
    if (this.#hasBegun) return false
    this.#hasBegun = true
    this.#isInvited = true
    const start = () => startAt(this.#play.world, this.#kind, this.guest)
    await this.#play.surely(this.guest, 'start', start)
    return await this.#change(at, 'voter')
  }

  async addAbsent(at: number): Promise<void> {
    if (this.#hasBegun || this.#kind !== 'raft') return
    this.#hasBegun = true
    const { world } = this.#play
    const change = [{ kind: 'voter', node: world.at(this.guest).id }] as const
    // The error may say that a later try can work, so any is right.
    const isAdded = () =>
      world
        .at(at)
        .cluster.change(change)
        .then(
          () => true,
          () => false,
        )
    const outcome = await this.#play.call({ at, what: 'add an absent agent' }, isAdded)
    demand(outcome.is === 'done' && !outcome.value, 'an agent is added that has not joined')
  }

  /** Leaves the founders alone in the cluster. */
  async finish(): Promise<void> {
    if (!this.#hasBegun) return
    const play = this.#play
    const { cluster, id } = play.world.at(this.guest)
    if (this.#isInvited) {
      await play.until(async () =>
        demand(await this.#change(0, 'voter'), 'the guest cannot be added'),
      )
      await play.surely(this.guest, 'list', () => cluster.list())
      if (this.#kind === 'pbft') {
        await play.until(async () =>
          demand(await this.#change(0, 'remove'), 'the guest cannot be removed'),
        )
        await play.until(async () =>
          demand((await cluster.status()).isRemoved === true, 'a removed member is not told'),
        )
      }
      await play.surely(this.guest, 'leave', () => cluster.leave())
    }
    await play.until(async () => {
      const { members } = await play.world.at(0).cluster.status()
      const isAsFounded = members.voters.length === this.guest && !members.voters.includes(id)
      demand(
        isAsFounded && members.learners.length === 0,
        'the members are not the founders',
        members,
      )
    })
  }

  /** In PBFT, two members have to ask. After a fault, a change may be refused for want of members. */
  async #change(at: number, kind: 'voter' | 'remove'): Promise<boolean> {
    const play = this.#play
    const change = [{ kind, node: play.world.at(this.guest).id }]
    const asking = (this.#kind === 'pbft' ? [at, 3] : [at]).map((one) =>
      play.call({ at: one, what: `change ${kind}`, fate: 'either' }, () =>
        play.world.at(one).cluster.change(change),
      ),
    )
    const isDone = (await Promise.all(asking)).every(({ is }) => is === 'done')
    demand(isDone || play.isTroubled, 'a change of members fails although all are there')
    return isDone
  }
}
