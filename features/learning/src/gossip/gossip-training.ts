// Trains one model among equal members, without a coordinator. Each trains on its own data, fetches the models
// of the others and combines them by a robust rule. A member that is behind, as after a restart, gets later
// models than it has asked for, and goes on from these.

import type { Clock } from '@myelin/base'
import { is, type OptionRules } from '@myelin/base/options'
import { systemClock } from '@myelin/base/system'
import type { Agent } from '@myelin/fabric'
import type { AgentId } from '@myelin/identity'
import { checkOptionsStrictly, demand } from '../errors.ts'
import { gossipTimeoutMsDefault, gossipWaitMsDefault, modelDeadlineMsMax } from '../limits.ts'
import { combineRobustly, updatesMin } from '../robust/rules.ts'
import { type Exchanged, exchange } from './exchange.ts'
import { linger } from './linger.ts'
import type { GossipAbsence, Membership } from './member-calls.ts'
import { ModelShelf } from './model-shelf.ts'
import { checkWeights, type GossipTerms, isTrained, planGossip, roundOf } from './terms.ts'

/** A member whose model a round has lacked at this agent. It is this agent itself for rounds that it has skipped. */
export interface GossipGap {
  readonly round: number
  readonly member: AgentId
  readonly reason: GossipAbsence
}

/** The weights after a round or a training by gossip, and the members that it has lacked. */
export interface GossipOutcome {
  readonly weights: Float32Array
  readonly missing: readonly GossipGap[]
}

/** Options of `trainByGossip`. */
export interface GossipOptions extends GossipTerms {
  /** Trains on this member's data and returns the new weights. It may change the array. Rounds count from 1. */
  readonly train: (weights: Float32Array, round: number) => Float32Array | Promise<Float32Array>
  /** Called and awaited after each round in which this member has taken part. */
  readonly onRound?: (outcome: GossipOutcome & { readonly round: number }) => unknown
  /** How long an exchange that has enough members waits for the rest, in ms; 30 s by default. */
  readonly waitMs?: number
  /** How long an exchange may take, and how long a finished member stays for others, in ms; ten minutes by default. */
  readonly timeoutMs?: number
  readonly signal?: AbortSignal
  readonly clock?: Clock
}

const gossipRules: OptionRules<GossipOptions> = {
  train: is.callback,
  onRound: is.callback,
  waitMs: is.number,
  timeoutMs: is.number,
  signal: is.signal,
  clock: is.object,
  members: is.list,
  liars: is.number,
  rounds: is.number,
  weights: is.object,
  rule: is.text,
  name: is.text,
}

/**
 * Takes part in a training without a coordinator (docs/guides/training-without-coordinator.md). All members call it
 * with the same terms. It handles the agent's `coordination` messages until it ends. Rejects with
 * `LEARNING_SWARM_FAILED`, and their ids, if more than `liars` members are missing.
 */
export async function trainByGossip(
  agent: Pick<Agent, 'id' | 'connect' | 'request' | 'handle' | 'closeSignal'>,
  options: GossipOptions,
): Promise<GossipOutcome> {
  checkOptionsStrictly('trainByGossip', options, gossipRules)
  const { waitMs = gossipWaitMsDefault, clock = systemClock } = options
  const signal = AbortSignal.any([agent.closeSignal, ...(options.signal ? [options.signal] : [])])
  const { timeoutMs = Math.max(gossipTimeoutMsDefault, waitMs) } = options
  const plan = planGossip(options, agent.id)
  for (const [name, ms] of Object.entries({ waitMs, timeoutMs })) {
    const mend = `${name} is ${ms}; use 1 to ${modelDeadlineMsMax}`
    demand(ms >= 1 && ms <= modelDeadlineMsMax, 'LEARNING_OPTION_INVALID', mend)
  }
  demand(typeof options.train === 'function', 'LEARNING_OPTION_INVALID', 'train must be a function')
  using shelf = new ModelShelf(plan)
  using _handler = agent.handle('coordination', (request) => shelf.answer(request))
  const own = { agent, plan, shelf, clock, waitMs, timeoutMs, signal }
  const outcome = await runRounds(own, options)
  await linger(own)
  return outcome
}

async function runRounds(own: Membership, options: GossipOptions): Promise<GossipOutcome> {
  const { agent, plan, shelf } = own
  const missing: GossipGap[] = []
  let gaps = new Map<AgentId, GossipGap>()
  let weights: Float32Array = options.weights.slice()
  let absent = new Set<AgentId>()
  for (let step = 0; step <= plan.lastStep; ) {
    const round = roundOf(plan, step)
    if (isTrained(plan, step)) {
      weights = await options.train(weights, round)
      checkWeights(weights, plan.length, `the weights from train in round ${round}`)
    }
    shelf.offer(step, weights)
    const exchanged = await exchange(own, step, absent)
    absent = new Set(exchanged.missing.keys())
    for (const [member, reason] of exchanged.missing)
      if (round > 0 && !gaps.has(member)) gaps.set(member, { round, member, reason })
    const combined = combine(own, step, weights, exchanged)
    weights = combined.weights
    for (let skipped = step + 1; skipped < combined.next; skipped += 1) {
      const gap = { round: roundOf(plan, skipped), member: agent.id, reason: 'late' } as const
      if (isTrained(plan, skipped)) missing.push(gap)
    }
    step = combined.next
    if (round === 0 || (step <= plan.lastStep && roundOf(plan, step) === round)) continue
    missing.push(...gaps.values())
    await options.onRound?.({ round, weights: weights.slice(), missing: [...gaps.values()] })
    gaps = new Map()
  }
  return { weights, missing: missing.sort((a, b) => a.round - b.round) }
}

/** Returns the weights after an exchange, and the exchange to go on with. */
function combine(
  { agent, plan }: Membership,
  step: number,
  weights: Float32Array,
  { models }: Exchanged,
): { readonly weights: Float32Array; readonly next: number } {
  const { members, liars } = plan
  // Of `liars` + 1 members one is honest, so liars alone cannot make this member skip a round.
  const reached = [...models.values()].map((model) => model.step).sort((a, b) => b - a)[liars]!
  const isBehind = reached > step
  const rule = isTrained(plan, step) && !isBehind ? plan.rule : 'trimmed-mean'
  // Outdated weights would be one more outlier.
  const isOwnUsed = !isBehind || models.size < updatesMin(rule, liars)
  const vectors = members.flatMap((member) => {
    const vector = member === agent.id && isOwnUsed ? weights : models.get(member)?.weights
    return vector === undefined ? [] : [vector]
  })
  return { weights: combineRobustly(rule, vectors, liars), next: Math.max(step + 1, reached) }
}
