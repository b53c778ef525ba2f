// The side of a member that answers. Members fetch models and never push them, so whatever they send, this one
// keeps two models of its own, and a number and one waiting request for each member.
//
// The requests are of the type `coordination`. Their body is a place in the model (u32) and the digest of the terms.
//
//   gossip-model   asks for the model of the exchange `term`, and waits until there is one. The answer has a piece
//                  of it, or of the latest model if that exchange is over, and its `term` says which.
//   gossip-done    says that the sender has finished. The answer is the same, or `gossip-busy`.
//
// A request with other terms is answered with `gossip-other`.

import { emptyBytes } from '@myelin/base'
import { type HandlerInput, Refusal } from '@myelin/fabric'
import type { AgentId } from '@myelin/identity'
import type { Coordination } from '@myelin/wire'
import { weightsToBytes } from '../federated.ts'
import { modelPieceBytes } from '../limits.ts'
import type { GossipPlan } from './terms.ts'

const placeBytes = 4

/** Returns the body of a request. */
export function encodeQuestion({ digest }: GossipPlan, at: number): Uint8Array {
  const body = new Uint8Array(placeBytes + digest.length)
  new DataView(body.buffer).setUint32(0, at)
  body.set(digest, placeBytes)
  return body
}

/** The models that a member offers, and what it has heard from the others. */
export class ModelShelf implements Disposable {
  /** Called when a member has asked for a model or has finished. */
  onHeard: (() => void) | undefined
  readonly #plan: GossipPlan
  /** The exchange that each member has last asked for. It is a claim. */
  readonly #asked = new Map<AgentId, number>()
  readonly #finished = new Set<AgentId>()
  readonly #waiting = new Map<AgentId, { readonly step: number; readonly wake: () => void }>()
  #models: { readonly step: number; readonly bytes: Uint8Array }[] = []
  #isFinished = false

  constructor(plan: GossipPlan) {
    this.#plan = plan
  }

  /** Offers a copy of the weights. The model before stays, for members that are one exchange behind. */
  offer(step: number, weights: Float32Array): void {
    this.#models = [...this.#models.slice(-1), { step, bytes: weightsToBytes(weights) }]
    for (const waiting of this.#waiting.values()) if (waiting.step <= step) waiting.wake()
  }

  finish(): void {
    this.#isFinished = true
  }

  hasFinished(member: AgentId): boolean {
    return this.#finished.has(member)
  }

  /** The number of members that say they are past an exchange. */
  countPast(step: number): number {
    const isPast = ([member, asked]: [AgentId, number]): boolean =>
      asked > step || this.#finished.has(member)
    return [...this.#asked].filter(isPast).length
  }

  async answer({ from, payload }: HandlerInput<Coordination>): Promise<Coordination> {
    const { action, term: step = 0, body } = payload
    if (!this.#plan.members.includes(from))
      throw new Refusal('only the members of this training take part')
    const { digest } = this.#plan
    const isSized = body.length === placeBytes + digest.length
    if (!isSized || digest.some((byte, at) => byte !== body[placeBytes + at]))
      return bare('gossip-other')
    if (action === 'gossip-done') return this.#takeDone(from)
    // A member that asks after it has finished has begun the next training, and must not get the result of this one.
    if (action !== 'gossip-model' || step > this.#plan.lastStep || this.#finished.has(from))
      return bare('gossip-other')
    const at = new DataView(body.buffer, body.byteOffset).getUint32(0)
    this.#asked.set(from, step)
    this.onHeard?.()
    if (this.#modelFor(step) === undefined) await this.#wait(from, step)
    const model = this.#modelFor(step)
    if (model === undefined) throw new Refusal('this member has no model for that exchange')
    return { action, term: model.step, body: model.bytes.subarray(at, at + modelPieceBytes) }
  }

  [Symbol.dispose](): void {
    for (const { wake } of this.#waiting.values()) wake()
  }

  #takeDone(from: AgentId): Coordination {
    // From a member that has asked for nothing, this is a late word about the training before.
    if (this.#asked.has(from)) this.#finished.add(from)
    this.onHeard?.()
    return bare(this.#isFinished ? 'gossip-done' : 'gossip-busy')
  }

  #modelFor(step: number): { readonly step: number; readonly bytes: Uint8Array } | undefined {
    const exact = this.#models.find((model) => model.step === step)
    return exact ?? this.#models.findLast((model) => model.step > step)
  }

  /** A member's new request ends the wait of its earlier one. */
  #wait(member: AgentId, step: number): Promise<void> {
    this.#waiting.get(member)?.wake()
    const { promise, resolve } = Promise.withResolvers<void>()
    this.#waiting.set(member, { step, wake: resolve })
    return promise
  }
}

function bare(action: string): Coordination {
  return { action, body: emptyBytes }
}
