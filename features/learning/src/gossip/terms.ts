// What all members of a training by gossip agree on, and the exchanges that follow from it.
//
// Exchange 0 is a roll call with the first weights. Each round begins with an exchange of freshly trained
// models. The other exchanges only bring the members closer: a trimmed mean shrinks the spread of the honest
// ones to f / (n - 2f) of what it was, whatever the liars tell each of them. The median and Krum do not, so
// each of their rounds gets one such exchange. The last round gets enough of them for any rule.

import { isTypedArray } from '@myelin/base'
import { sha256 } from '@myelin/crypto'
import { type AgentId, parseAgentId } from '@myelin/identity'
import { demand } from '../errors.ts'
import { gossipMembersMax, gossipSpreadShare, modelWeightsMax, taskRoundMax } from '../limits.ts'
import { type RobustRule, robustRules, updatesMin } from '../robust/rules.ts'

/** The options of `trainByGossip` that have to be the same at all members. */
export interface GossipTerms {
  /** The ids of all members, with this agent's own, in any order. */
  readonly members: readonly string[]
  /** How many members may lie or stay away. It takes 3 × `liars` + 1 members, and two more for Krum. */
  readonly liars: number
  readonly rounds: number
  /** The first weights. They are not changed. */
  readonly weights: Float32Array
  /** Combines the models of a round; `trimmed-mean` by default. */
  readonly rule?: RobustRule
  /** Tells this training from others of the same members. */
  readonly name?: string
}

/** Checked terms. */
export interface GossipPlan {
  /** Sorted, so that a tie falls the same way at all members. */
  readonly members: readonly AgentId[]
  readonly liars: number
  readonly rounds: number
  readonly rule: RobustRule
  /** The number of weights. */
  readonly length: number
  /** Stands for the terms in messages. */
  readonly digest: Uint8Array
  readonly stepsPerRound: number
  readonly lastStep: number
}

/** Checks the terms for the member `self`. */
export function planGossip(terms: GossipTerms, self: AgentId): GossipPlan {
  const { liars, rounds, weights, rule = 'trimmed-mean', name = '' } = terms
  const members = checkMembers(terms.members, self)
  const option = (isRight: boolean, mend: string): void =>
    demand(isRight, 'LEARNING_OPTION_INVALID', mend)
  option(robustRules.includes(rule), `the rule is ${rule}; use one of ${robustRules.join(', ')}`)
  option(Number.isInteger(liars) && liars >= 0, `liars is ${liars}; use a whole number from 0`)
  const isCount = Number.isInteger(rounds) && rounds >= 1 && rounds <= taskRoundMax
  option(isCount, `rounds is ${rounds}; use a whole number from 1 to ${taskRoundMax}`)
  // A round goes on without `liars` members, and all liars may be among the rest.
  const needed = Math.max(2, updatesMin(rule, liars) + liars)
  const few = `${rule} with liars: ${liars} needs ${needed} members, and there are ${members.length}`
  option(members.length >= needed, `${few}; add members or lower liars`)
  checkWeights(weights, weights?.length, 'the first weights')
  const { length } = weights
  option(length <= modelWeightsMax, `the model has ${length} weights; use up to ${modelWeightsMax}`)
  const text = JSON.stringify([name, members, liars, rounds, rule, length])
  const digest = sha256(new TextEncoder().encode(text))
  const stepsPerRound = liars === 0 || rule === 'trimmed-mean' ? 1 : 2
  const shrink = liars / (members.length - 2 * liars)
  const closing = Math.ceil(Math.log(gossipSpreadShare) / Math.log(shrink))
  const lastStep = (rounds - 1) * stepsPerRound + 1 + closing
  return { members, liars, rounds, rule, length, digest, stepsPerRound, lastStep }
}

/** The round of an exchange, from 1. The roll call has round 0. */
export function roundOf({ rounds, stepsPerRound }: GossipPlan, step: number): number {
  return Math.min(rounds, Math.ceil(step / stepsPerRound))
}

/** Whether the members train before this exchange. */
export function isTrained(plan: GossipPlan, step: number): boolean {
  return step > 0 && roundOf(plan, step) > roundOf(plan, step - 1)
}

/** Throws unless weights of this member itself can be sent. */
export function checkWeights(weights: Float32Array, length: number, what: string): void {
  const check = (isRight: boolean, mend: string): void =>
    demand(isRight, 'LEARNING_WEIGHTS_INVALID', `${what} ${mend}`)
  check(isTypedArray(weights, 'Float32Array') && length > 0, 'must be a Float32Array with values')
  check(weights.length === length, `are ${weights.length} values; the model has ${length}`)
  const at = weights.findIndex((one) => !Number.isFinite(one))
  check(at < 0, `have ${weights[at]} at index ${at}; check the data and the learning rate`)
}

function checkMembers(given: readonly string[], self: AgentId): AgentId[] {
  const check = (isRight: boolean, mend: string): void =>
    demand(isRight, 'LEARNING_OPTION_INVALID', mend)
  const isList = Array.isArray(given) && given.length <= gossipMembersMax
  check(isList, `members must be a list of at most ${gossipMembersMax} agent ids`)
  // The entry is not quoted, since it may be a join token.
  const wrong = given.findIndex((one) => typeof one !== 'string' || !parseAgentId(one).ok)
  check(wrong < 0, `members[${wrong}] is no agent id; pass the id of each member`)
  const twice = given.find((one, at) => given.indexOf(one) !== at)
  check(twice === undefined, `${twice} is in members twice; list each member once`)
  check(given.includes(self), `this agent is not a member; add ${self} to members`)
  return given.toSorted() as AgentId[]
}
