// One exchange: fetches the models of all other members, and decides how long to wait for them.
//
// It needs all but `liars` of the members, so that no two groups can train apart. Once it has these, the rest get
// `waitMs`. That shrinks to half when an honest member has moved on. Otherwise a liar could hold this member
// back for just as long as the others wait for it.

import { backoffBoundMs, sleep, type Timer } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { LearningError } from '../errors.ts'
import { gossipRetry } from '../limits.ts'
import {
  type FetchedModel,
  fetchModel,
  type GossipAbsence,
  type Membership,
} from './member-calls.ts'
import { roundOf } from './terms.ts'

/** What an exchange has brought from the other members. */
export interface Exchanged {
  readonly models: ReadonlyMap<AgentId, FetchedModel>
  readonly missing: ReadonlyMap<AgentId, GossipAbsence>
}

const explanations: Readonly<Record<GossipAbsence, string>> = {
  late: 'has sent no model in time',
  unreachable: 'is not running this training, cannot be reached or refuses this agent',
  invalid: 'has sent an invalid model',
  'other-terms': 'has other members, liars, rounds, rule, name or number of weights',
}

/** Members that were `absent` from the exchange before, and still fail, are tried but not waited for. */
export async function exchange(
  own: Membership,
  step: number,
  absent: ReadonlySet<AgentId>,
): Promise<Exchanged> {
  const { agent, plan, shelf, clock, waitMs } = own
  own.signal.throwIfAborted()
  const others = plan.members.filter((member) => member !== agent.id)
  const models = new Map<AgentId, FetchedModel>()
  const missing = new Map<AgentId, GossipAbsence>(others.map((member) => [member, 'late']))
  const awaited = new Set(others)
  const stop = new AbortController()
  const signal = AbortSignal.any([stop.signal, own.signal])
  const endIn = (ms: number): Timer => clock.setTimer(ms, () => stop.abort(), { keepsAlive: true })
  const deadline = endIn(own.timeoutMs)
  let grace: Timer | undefined
  let hurry: Timer | undefined
  const judge = (): void => {
    const invalid = [...missing.values()].filter((reason) => reason === 'invalid')
    if (invalid.length > plan.liars) stop.abort()
    if (missing.size > plan.liars) return
    if (awaited.size === 0) stop.abort()
    grace ??= endIn(waitMs)
    if (shelf.countPast(step) > plan.liars) hurry ??= endIn(waitMs / 2)
  }
  const follow = async (member: AgentId): Promise<void> => {
    for (let attempt = 1; !signal.aborted; attempt += 1) {
      const fetched = await fetchModel(own, member, step, signal)
      if (signal.aborted) return
      if (fetched.ok) {
        models.set(member, fetched.value)
        missing.delete(member)
      } else missing.set(member, fetched.fault)
      const isSettled = fetched.ok || fetched.fault === 'invalid'
      if (isSettled || absent.has(member)) awaited.delete(member)
      judge()
      if (isSettled) return
      await sleep(clock, backoffBoundMs(attempt, gossipRetry), signal).catch(() => {})
    }
  }
  shelf.onHeard = judge
  await Promise.all(others.map(follow))
  shelf.onHeard = undefined
  for (const timer of [deadline, grace, hurry]) timer?.cancel()
  own.signal.throwIfAborted()
  if (missing.size > plan.liars) throw failure(own, step, missing)
  return { models, missing }
}

function failure({ plan }: Membership, step: number, missing: Exchanged['missing']): LearningError {
  const what = step === 0 ? 'the training cannot begin' : `round ${roundOf(plan, step)} cannot end`
  const needed = `${plan.members.length - plan.liars} of the ${plan.members.length} members`
  const who = [...missing].map(([member, reason]) => `${member} ${explanations[reason]}`)
  const message = `${what} without ${needed}: ${who.join('; ')}. Check these members, or raise timeoutMs`
  return new LearningError('LEARNING_SWARM_FAILED', message, { kind: 'recoverable' })
}
