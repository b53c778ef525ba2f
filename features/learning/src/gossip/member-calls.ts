// The requests of one member to another (model-shelf.ts has their form). Nothing in an answer is believed.

import { type Clock, err, ok, type Result } from '@myelin/base'
import type { Agent } from '@myelin/fabric'
import type { AgentId } from '@myelin/identity'
import type { Coordination } from '@myelin/wire'
import { weightsFromBytes } from '../federated.ts'
import { modelPieceBytes } from '../limits.ts'
import { encodeQuestion, type ModelShelf } from './model-shelf.ts'
import type { GossipPlan } from './terms.ts'

const weightBytes = Float32Array.BYTES_PER_ELEMENT

/**
 * Why a round lacks a member: its model has not come in time, it is not running or refuses this agent, its
 * model has a wrong length or values that are not finite, or it runs a training with other terms.
 */
export type GossipAbsence = 'late' | 'unreachable' | 'invalid' | 'other-terms'

/** One member's part in a training. */
export interface Membership {
  readonly agent: Pick<Agent, 'id' | 'connect' | 'request'>
  readonly plan: GossipPlan
  readonly shelf: ModelShelf
  readonly clock: Clock
  readonly waitMs: number
  readonly timeoutMs: number
  readonly signal: AbortSignal
}

/** The model of a member, and the exchange that it is said to be of. */
export interface FetchedModel {
  readonly step: number
  readonly weights: Float32Array
}

/** Sends one request. Resolves with undefined if it fails. */
export async function callMember(
  { agent, plan, timeoutMs }: Membership,
  member: AgentId,
  question: { readonly action: string; readonly term: number; readonly at: number },
  signal: AbortSignal,
): Promise<Coordination | undefined> {
  const { action, term, at } = question
  try {
    // Unlike a request, this tries at once however often it has failed, so a member that returns is found.
    await agent.connect(member, { signal })
    const payload = { action, term, body: encodeQuestion(plan, at) }
    const answer = await agent.request(member, 'coordination', payload, { signal, timeoutMs })
    return answer.type === 'coordination' ? (answer.payload as Coordination) : undefined
  } catch {
    return undefined
  }
}

/** Fetches a member's model of an exchange, or a later one. */
export async function fetchModel(
  own: Membership,
  member: AgentId,
  asked: number,
  signal: AbortSignal,
): Promise<Result<FetchedModel, GossipAbsence>> {
  const { length, lastStep } = own.plan
  const size = length * weightBytes
  let weights: Float32Array | undefined
  let step = asked
  for (let at = 0; at < size; at += modelPieceBytes) {
    const answer = await callMember(own, member, { action: 'gossip-model', term: step, at }, signal)
    if (answer === undefined) return err('unreachable')
    if (answer.action === 'gossip-other') return err('other-terms')
    const { term = -1, body } = answer
    const piece = weightsFromBytes(body, Math.min(modelPieceBytes, size - at) / weightBytes)
    if (answer.action !== 'gossip-model' || term < step || term > lastStep || !piece.ok)
      return err('invalid')
    // The member has moved on between two pieces.
    if (at > 0 && term !== step) return err('late')
    step = term
    weights ??= new Float32Array(length)
    weights.set(piece.value, at / weightBytes)
  }
  return ok({ step, weights: weights! })
}
