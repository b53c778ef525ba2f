// Answers the steps of one secure aggregation after the other, whatever their vectors mean. If the
// coordinator begins another aggregation, the old one is given up.

import { checkedVerdict, equalBytes, type Random, type Result } from '@myelin/base'
import { Refusal } from '@myelin/fabric'
import { type AgentId, agentIdOf } from '@myelin/identity'
import { quorumOf } from '../quorum.ts'
import type { StatementSigner } from '../statement-signer.ts'
import { reliableMembers } from './fellows.ts'
import { bytesOfWords } from './masks.ts'
import { AggregationMember } from './member.ts'
import {
  type AggregationStep,
  type AggregationTerms,
  aggregationActions,
  attendanceMessage,
  commonPart,
  consentsMessage,
  offerMessage,
  openedMessage,
  type PrivateTask,
  rosterMessage,
  type SealedShares,
  taskMessage,
  termsMessage,
} from './messages.ts'

/** The task that all members have agreed to. */
export interface AgreedTask extends Omit<PrivateTask, keyof SealedShares> {
  readonly coordinator: AgentId
  readonly terms: AggregationTerms
  /** The size of the roster. */
  readonly members: number
  /** The part of the variance of shared noise on which this member can rely. */
  readonly noiseShare: number
  /** Aborts when the aggregation is given up. */
  readonly signal: AbortSignal
}

/** Hides a vector whose numbers have `width` words each, and returns what may be sent, in the memory of the vector. */
export type Mask = (vector: Uint32Array, width?: number) => Uint8Array

export interface MemberStepsParts {
  readonly signer: StatementSigner
  readonly random: Random
  /** The other workers that this one trusts. */
  readonly fellows?: readonly AgentId[] | undefined
  /** Called with the reason if a roster is refused. */
  readonly onRefusal?: ((reason: string) => void) | undefined
  readonly accepts: (terms: AggregationTerms) => boolean
  /** Computes the vector, and returns what `mask` makes of it. */
  readonly answer: (task: AgreedTask, mask: Mask) => Promise<Uint8Array>
}

interface Participation {
  readonly coordinator: AgentId
  readonly terms: AggregationTerms
  readonly member: AggregationMember
  readonly ended: AbortController
  /** What `reliableMembers` says about the roster. It is there from the roster until the task begins. */
  reliable?: number | undefined
}

/** The step that the action of a `coordination` request asks for, if any. */
export function stepOf(action: string): AggregationStep | undefined {
  const steps = Object.keys(aggregationActions) as AggregationStep[]
  return steps.find((name) => aggregationActions[name] === action)
}

export class MemberSteps implements Disposable {
  readonly #parts: MemberStepsParts
  #current: Participation | undefined

  constructor(parts: MemberStepsParts) {
    this.#parts = parts
  }

  /** Throws a `Refusal` if the step cannot be trusted. The caller checks that `from` is its coordinator. */
  async answer(step: AggregationStep, body: Uint8Array, from: AgentId): Promise<Uint8Array> {
    if (step === 'terms') return await this.#enter(taken(termsMessage.decode(body)), from)
    const current = this.#current
    if (current?.coordinator !== from)
      throw new Refusal('this worker takes part in no aggregation of yours; send terms first')
    switch (step) {
      case 'roster':
        return this.#share(body, current)
      case 'task':
        return await this.#compute(body, current)
      case 'attendance':
        return taken(await current.member.consent(taken(attendanceMessage.decode(body))))
      case 'consents':
        return openedMessage.encode(taken(current.member.open(taken(consentsMessage.decode(body)))))
    }
  }

  /** Gives the present aggregation up. */
  [Symbol.dispose](): void {
    this.#current?.ended.abort()
    this.#current?.member[Symbol.dispose]()
    this.#current = undefined
  }

  async #enter(terms: AggregationTerms, coordinator: AgentId): Promise<Uint8Array> {
    const { signer, random, accepts } = this.#parts
    if (!checkedVerdict('accepts', accepts(terms), terms))
      throw new Refusal('the terms are out of bounds')
    this[Symbol.dispose]()
    const member = new AggregationMember({ terms, signer, random })
    this.#current = { coordinator, terms, member, ended: new AbortController() }
    return taken(await member.advertise())
  }

  #share(body: Uint8Array, participation: Participation): Uint8Array {
    const { member } = participation
    const { signer, fellows, onRefusal } = this.#parts
    const offer = taken(member.shareKeys(taken(rosterMessage.decode(body)).members))
    const reliable = reliableMembers(member.roster!, { self: agentIdOf(signer.publicKey), fellows })
    if (!reliable.ok) {
      this[Symbol.dispose]()
      onRefusal?.('too many members of the round are not among the fellows of this worker')
    }
    participation.reliable = taken(reliable)
    return offerMessage.encode(offer)
  }

  #compute(body: Uint8Array, participation: Participation): Promise<Uint8Array> {
    const { terms, member, coordinator, ended, reliable } = participation
    const { members: senders, sealed, ...task } = taken(taskMessage.decode(body))
    if (!equalBytes(commonPart(task), terms.task))
      throw new Refusal('the task is not the one that all members have agreed to')
    if (reliable === undefined) throw new Refusal('an aggregation has one task, after its roster')
    participation.reliable = undefined
    const members = member.roster!.members.length
    const noiseShare = reliable / quorumOf(members)
    return this.#parts.answer(
      { ...task, coordinator, terms, members, noiseShare, signal: ended.signal },
      (vector, width) =>
        bytesOfWords(taken(member.mask({ members: senders, sealed }, vector, width))),
    )
  }
}

/** The coordinator learns why the worker refuses, which says nothing about its data. */
function taken<Value>(result: Result<Value, string>): Value {
  if (result.ok) return result.value
  throw new Refusal(`the aggregation cannot be trusted: ${result.fault}`)
}
