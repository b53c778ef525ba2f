// Several coordinators of one training, of which one leads at a time. They share a cluster: a lock says who leads, and
// its values are the checkpoint and the privacy account. If the leader fails, the next one goes on after the last
// finished round.

import { hexEncode, type Store, sleep, utf8Decode, utf8Encode } from '@myelin/base'
import { sha256 } from '@myelin/crypto'
import { Refusal } from '@myelin/fabric'
import { canonicalJson } from '@myelin/wire'
import { demand, LearningError } from '../errors.ts'
import type { LeadershipEvent } from '../rounds/events.ts'
import { type ReplicaParts, receiveReplicas } from './replicas.ts'
import { ReplicatedStore } from './replicated-store.ts'
import { claimStore } from './store-claim.ts'
import { clusterRetryMs, type TrainingCluster, whenDecided } from './training-cluster.ts'

/** What the coordinators of a training share. */
export interface SharedTraining<Outcome> {
  /** What all of them must have been started with, as JSON. */
  readonly terms: unknown
  /** A later start may raise it. */
  readonly rounds: number
  /** The keys of the checkpoint and of the privacy account in a store. */
  readonly keys: readonly string[]
  /** Whether an error ends the training for good. After any other, a coordinator can go on with it. */
  isFinal(error: unknown): boolean
  /** What the store lacks of the outcome, as JSON. */
  summaryOf(outcome: Outcome): unknown
  /** Gives a standby the outcome of the training that another coordinator has finished. */
  adopt(store: Store, summary: unknown): Promise<Outcome>
  /** Deletes what is not kept after the end. */
  discard?(store: Store): Promise<void>
}

interface LeadershipParts extends ReplicaParts {
  readonly onLeadership: (event: LeadershipEvent) => void
}

type Lock = Awaited<ReturnType<TrainingCluster['lock']>>
type Lead<Outcome> = (store: Store, signal: AbortSignal) => Promise<Outcome>
/** How a leader has ended the training. */
type Ending = { readonly summary: unknown } | { readonly failure: string }

const endingKey = 'swarm.outcome'
const lockKey = 'swarm.leader'
/** It has a value from the first leader until the end. */
const termsKey = 'swarm.terms'
/** How long the others wait for a leader that has disappeared. */
const leaderTtlMs = 4_000

/** One of the coordinators. */
export class Leadership<Outcome> {
  readonly #parts: LeadershipParts
  readonly #training: SharedTraining<Outcome>
  readonly #digest: string
  /** The revision of the ending of an earlier training. */
  #before = 0

  constructor(parts: LeadershipParts, training: SharedTraining<Outcome>) {
    this.#parts = parts
    this.#training = training
    const terms = canonicalJson(JSON.parse(JSON.stringify(training.terms)))
    this.#digest = hexEncode(sha256(utf8Encode(terms)))
  }

  /** Calls `lead` each time that this coordinator takes over, and resolves when one of them has finished. */
  async run(lead: Lead<Outcome>): Promise<Outcome> {
    const { clock, logger, signal, onLeadership } = this.#parts
    let isWarned = false
    for (let isFirst = true; ; isFirst = false) {
      const turn = await this.#standBy(isFirst)
      if ('ending' in turn) return await this.#adopt(turn.ending)
      {
        await using lock = turn.lock
        const held = AbortSignal.any([signal, lock.signal])
        using store = new ReplicatedStore({ ...this.#parts, signal: held }, lock.fence)
        const leading = AbortSignal.any([held, store.replaced])
        try {
          // A coordinator that lacks the last checkpoint leaves the lock to one that has it.
          if (await store.load(this.#training.keys)) {
            await this.#put(termsKey, { digest: this.#digest, rounds: this.#training.rounds })
            onLeadership({ kind: 'leading', fence: lock.fence })
            return await this.#finish(await lead(store, leading), store)
          }
          if (!isWarned) logger.log('warn', 'checkpoint-missing', { fence: lock.fence })
          isWarned = true
        } catch (error) {
          signal.throwIfAborted()
          if (!leading.aborted) {
            if (this.#training.isFinal(error))
              await this.#end({ failure: (error as Error).message })
            throw error
          }
          logger.log('warn', 'leadership-lost', { fence: lock.fence })
        }
      }
      await sleep(clock, clusterRetryMs, signal)
    }
  }

  /** Resolves when this coordinator has the lock, or another one has ended the training. */
  async #standBy(isFirst: boolean): Promise<{ readonly lock: Lock } | { readonly ending: Ending }> {
    const { agent, cluster, clock, signal, onLeadership } = this.#parts
    // Workers ask one coordinator after the other until one accepts them.
    using _workers = agent.handle('coordination', () => {
      throw new Refusal('this coordinator is standing by; ask the next one', {
        reason: 'standing_by',
      })
    })
    onLeadership({ kind: 'standing-by' })
    if (isFirst) {
      this.#before = (await this.#get(endingKey))?.revision ?? 0
      await claimStore(this.#parts, this.#training.keys)
    }
    using _replicas = receiveReplicas(this.#parts, this.#training.keys)
    let news = new AbortController()
    using _watch = cluster.watch(({ kind, key }) => {
      if (kind === 'value' && (key === endingKey || key === termsKey)) news.abort()
    })
    for (;;) {
      news = new AbortController()
      const before = await this.#ending()
      if (before !== undefined) return { ending: before }
      const waiting = AbortSignal.any([signal, news.signal])
      await using owned = new AsyncDisposableStack()
      const lock = await cluster.lock(lockKey, { ttlMs: leaderTtlMs, signal: waiting }).then(
        (held) => owned.use(held),
        () => sleep(clock, news.signal.aborted ? 0 : clusterRetryMs, signal),
      )
      news = new AbortController()
      if (lock === undefined || (await this.#ending()) !== undefined) continue
      owned.move()
      return { lock }
    }
  }

  /** Undefined while the training lasts. Throws `LEARNING_OPTION_INVALID` if it is not the one of this coordinator. */
  async #ending(): Promise<Ending | undefined> {
    const [ending, terms] = await Promise.all([this.#get(endingKey), this.#get(termsKey)])
    if (ending !== undefined && ending.revision > this.#before) return jsonIn<Ending>(ending.value)
    if (terms === undefined) return undefined
    const { digest, rounds } = jsonIn<{ digest: string; rounds: number }>(terms.value)
    demand(
      digest === this.#digest && rounds <= this.#training.rounds,
      'LEARNING_OPTION_INVALID',
      'the other coordinators train something else; start all with the same options',
    )
    return undefined
  }

  async #finish(outcome: Outcome, store: ReplicatedStore): Promise<Outcome> {
    await store.settled()
    await this.#end({ summary: this.#training.summaryOf(outcome) })
    await this.#training.discard?.(store)
    return outcome
  }

  async #end(ending: Ending): Promise<void> {
    await whenDecided(this.#parts, () => this.#parts.cluster.delete(termsKey))
    await this.#put(endingKey, ending)
  }

  async #adopt(ending: Ending): Promise<Outcome> {
    if ('failure' in ending) throw new LearningError('LEARNING_SWARM_FAILED', ending.failure)
    using store = new ReplicatedStore(this.#parts)
    const isWhole = await store.load(this.#training.keys)
    await this.#training.discard?.(this.#parts.store)
    demand(
      isWhole,
      'LEARNING_SWARM_FAILED',
      'the training has ended before its last checkpoint has reached this coordinator; take the result from another',
    )
    return await this.#training.adopt(store, ending.summary)
  }

  #get(key: string): ReturnType<TrainingCluster['get']> {
    return whenDecided(this.#parts, () => this.#parts.cluster.get(key))
  }

  async #put(key: string, value: object): Promise<void> {
    const bytes = utf8Encode(JSON.stringify(value))
    await whenDecided(this.#parts, () => this.#parts.cluster.put(key, bytes))
  }
}

function jsonIn<Value>(bytes: Uint8Array): Value {
  return JSON.parse(utf8Decode(bytes) ?? '')
}
