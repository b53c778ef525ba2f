// Locks and decisions in a history of a cluster. A lock has one holder at a time, and its fence rises. A proposal is
// accepted only if most voters are for it, and if they are and nothing has failed, it is.

import { type ClusterStep, durations, keys } from './cluster-steps.ts'
import { demand, type Play } from './play.ts'
import { fingerprint, sampleOf, scribble, worstOf } from './samples.ts'

interface Holding {
  readonly key: string
  readonly fence: number
  readonly fromAt: number
  readonly toAt: number
}

/** How long a caller waits for a lock, in ms. */
const lockPatienceMs = 40_000

export class Agreements implements Disposable {
  readonly #play: Play
  readonly #holdings: Holding[] = []
  readonly #judges = new DisposableStack()
  #marks = 0

  constructor(play: Play) {
    this.#play = play
  }

  async lock(step: ClusterStep): Promise<void> {
    const play = this.#play
    const { world } = play
    const agent = world.at(step.at)
    const [name, ttl] = [sampleOf(keys, step.key), sampleOf(durations, step.value)]
    const key = name.value
    const waiting = new AbortController()
    const late = Object.assign(new Error('the lock stays taken'), { code: 'LOCK_TIMEOUT' })
    const timer = world.ground.clock.setTimer(lockPatienceMs, () => waiting.abort(late))
    const options = { signal: waiting.signal, ...(ttl.value !== undefined && { ttlMs: ttl.value }) }
    // A lock without an end would stay for all later histories if its holder were cut off.
    if (ttl.value === Infinity) options.ttlMs = Number.NEGATIVE_INFINITY
    const call = {
      at: step.at,
      what: `lock ${fingerprint(key)} ${options.ttlMs}`,
      fate: worstOf(name.fate, ttl.fate),
    }
    const outcome = await play.call(call, () => agent.cluster.lock(key, options))
    timer.cancel()
    if (outcome.is !== 'done') return
    const { fence, signal } = outcome.value
    const lost = Promise.withResolvers<void>()
    signal.addEventListener('abort', () => lost.resolve())
    const holdMs = world.ground.isReal || step.form % 12 > 0 ? step.form % 20 : 3000
    if (!signal.aborted) await world.within(holdMs, lost.promise)
    demand(
      !signal.aborted || this.#mayExpire(outcome.calledAt, ttl.value) || ttl.value === 0,
      'a lock is lost although all members are there',
    )
    this.#holdings.push({ key, fence, fromAt: outcome.endedAt, toAt: play.moment() })
    await play.call({ at: step.at, what: `unlock ${fence}` }, () =>
      outcome.value[Symbol.asyncDispose](),
    )
  }

  /** Bit `i` of the first byte says how the judge of agent `i` votes. */
  async propose(step: ClusterStep): Promise<void> {
    const play = this.#play
    const { agents } = play.world
    const [name, time] = [sampleOf(keys, step.key), sampleOf(durations, step.value)]
    for (const [i, { cluster }] of agents.entries())
      if (typeof name.value === 'string')
        this.#judges.use(
          cluster.judge(name.value, (value) => {
            const isFor = (((value[0] ?? 0) >> i) & 1) === 1
            scribble(value)
            return isFor
          }),
        )
    const value = Uint8Array.of(step.form, 1)
    const options = time.value === undefined ? {} : { timeoutMs: time.value }
    const call = {
      at: step.at,
      what: `propose ${fingerprint(name.value)} ${step.form} ${time.value}`,
      fate: worstOf(name.fate, time.fate),
    }
    const outcome = await play.call(call, () =>
      play.world.at(step.at).cluster.propose(name.value, value, options),
    )
    if (outcome.is !== 'done') return
    const decision = outcome.value
    const isFor = (voter: string) =>
      ((step.form >> agents.findIndex(({ id }) => id === voter)) & 1) === 1
    const isAsProposed = decision.topic === name.value && `${decision.value}` === `${step.form},1`
    demand(
      isAsProposed && decision.by === play.world.at(step.at).id,
      'a decision is not what was proposed',
      decision,
    )
    const votes = Object.entries(decision.votes)
    demand(
      votes.every(([voter, vote]) => vote === isFor(voter)),
      'a vote is not that of its judge',
      decision,
    )
    const isMajority = (some: readonly string[]) =>
      2 * some.filter(isFor).length > decision.voters.length
    const isCertain = !this.#mayExpire(outcome.calledAt, time.value) && time.fate === 'taken'
    const isAccepted = isMajority(isCertain ? decision.voters : Object.keys(decision.votes))
    demand(
      decision.outcome === (isAccepted ? 'accepted' : 'rejected'),
      'a decision has the wrong outcome',
      decision,
    )
  }

  /** A member without a judge votes once, by hand. */
  async vote({ at, form }: ClusterStep): Promise<void> {
    const play = this.#play
    this.#marks += 1
    const topic = `by hand ${play.tag} ${this.#marks}`
    const { cluster, id: self } = play.world.at(at)
    const timeoutMs = play.world.ground.isReal ? 300 : 2000
    const proposing = play.call({ at, what: `propose ${topic}` }, () =>
      cluster.propose(topic, Uint8Array.of(1), { timeoutMs }),
    )
    proposing.catch(play.fail)
    await play.world.sleep(30)
    const open = await play.call(
      { at, what: 'decisions' },
      async () => [...(await cluster.decisions())].find(([, one]) => one.topic === topic)?.[0],
    )
    const id = open.is === 'done' ? open.value : undefined
    const counted: boolean[] = []
    for (const isFor of id === undefined ? [] : [form % 2 === 0, form % 2 === 1]) {
      const cast = await play.call({ at, what: `vote ${isFor}` }, () =>
        cluster.vote(id as string, isFor),
      )
      if (cast.is === 'done' && cast.value) counted.push(isFor)
    }
    const outcome = await proposing
    demand(counted.length < 2, 'a member votes twice')
    if (outcome.is !== 'done') return
    const { votes, outcome: result } = outcome.value
    demand(result === 'rejected', 'one vote accepts a proposal', outcome.value)
    demand(
      counted.every((isFor) => votes[self] === isFor),
      'a vote that counts is missing',
      outcome.value,
    )
  }

  check(): void {
    for (const holdings of Map.groupBy(this.#holdings, ({ key }) => key).values()) {
      const sorted = holdings.toSorted((a, b) => a.fromAt - b.fromAt)
      for (const [i, next] of sorted.slice(1).entries()) {
        const before = sorted[i] as Holding
        demand(before.toAt < next.fromAt, 'two callers hold one lock', [before, next])
        demand(before.fence < next.fence, 'a fence does not rise', [before, next])
      }
    }
  }

  [Symbol.dispose](): void {
    this.#judges.dispose()
  }

  /** In real time, a busy machine can use up the time of a lock or a vote without any fault. */
  #mayExpire(calledAt: number, ms = 10_000): boolean {
    const play = this.#play
    return play.isTroubled || (play.world.ground.isReal && play.moment() - calledAt >= ms)
  }
}
