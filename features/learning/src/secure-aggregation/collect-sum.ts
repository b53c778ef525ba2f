// Takes the members of one secure aggregation through its steps. What the vectors mean, and how a
// question reaches a member, is up to the caller.

import { err, ok, type Random, type Result } from '@myelin/base'
import { sha256 } from '@myelin/crypto'
import { type AgentId, publicKeyOf } from '@myelin/identity'
import type { TaskAssignment } from '@myelin/wire'
import { aggregationMembersMin } from '../limits.ts'
import type { SentUpdate } from '../rounds/events.ts'
import { Aggregation } from './aggregation.ts'
import { atOnce, inTurns, type LongWork, type Turns } from './long-work.ts'
import { wordsOf } from './masks.ts'
import {
  type AggregationStep,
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

/** One step for one member. */
export interface SumQuestion {
  readonly step: AggregationStep
  readonly body: Uint8Array
  /** Counts the member's answer, or says why it is refused. The bytes are the sum's from then on. */
  readonly take: (answer: Uint8Array) => Result<unknown, string>
}

export interface SumParts {
  /** Resolves to whether the answer was taken. Otherwise the member has dropped out. */
  readonly ask: (member: AgentId, question: SumQuestion) => Promise<boolean> | boolean
  readonly taskFor: (member: AgentId) => Omit<PrivateTask, keyof SealedShares>
  /** The key with which a member signs, if not that of its agent. It is asked for after the member's first answer. */
  readonly keyOf?: (member: AgentId) => Uint8Array
  /** Called before the tasks leave. From then on, the sum may become known. */
  readonly onTasks?: () => void
  /** Asked before the members take their masks away. With false, the sum stays unknown. */
  readonly mayOpen?: () => Promise<boolean>
  /** Called when the memory of a vector is free. */
  readonly onAdded?: (vector: Uint8Array) => void
  /** With this, long vectors are added and unmasked over many turns of the event loop. */
  readonly turns?: Turns
  /** Makes the commitment to a masked vector. The default is SHA-256. */
  readonly commit?: (vector: Uint8Array) => Uint8Array
}

export interface CollectedSum {
  readonly sum: Uint32Array
  /** The members whose vectors are in the sum. */
  readonly sent: readonly SentUpdate[]
  /** The size of the roster. */
  readonly members: number
}

/** Begins a sum of `length` fixed-point numbers, which have `width` words each. */
export function aggregationOf(
  task: Omit<PrivateTask, keyof SealedShares>,
  random: Random,
  { round, length, width }: Readonly<Record<'length' | 'round' | 'width', number>>,
): Aggregation {
  const terms = { id: random.fill(new Uint8Array(32)), round, task: commonPart(task) }
  return new Aggregation({ ...terms, values: length * width - 1, range: 1, examplesMax: 1 }, width)
}

/** The task that asks a member for one step. */
export function sumTask(round: number, { step, body }: SumQuestion): TaskAssignment {
  const kind = aggregationActions[step]
  return { taskId: `round-${round}-sum`, kind, round, parameters: {}, body }
}

/** Members may drop out at any step, as long as a quorum stays. */
export async function collectSum(
  aggregation: Aggregation,
  workers: readonly AgentId[],
  parts: SumParts,
): Promise<Result<CollectedSum, string>> {
  const { ask, taskFor, onTasks, onAdded, keyOf = publicKeyOf, turns, commit = sha256 } = parts
  const run = <Value>(work: LongWork<Value>) => (turns ? inTurns(work, turns) : atOnce(work))
  const askAll = async (
    step: AggregationStep,
    members: readonly AgentId[],
    bodyFor: (member: AgentId) => Uint8Array,
    take: (member: AgentId, answer: Uint8Array) => Result<unknown, string>,
  ): Promise<AgentId[]> => {
    const answers = await Promise.all(
      members.map((one) => ask(one, { step, body: bodyFor(one), take: (body) => take(one, body) })),
    )
    return members.filter((_, at) => answers[at])
  }
  const keyed = await askAll(
    'terms',
    workers,
    () => termsMessage.encode(aggregation.terms),
    (worker, body) => aggregation.takeKeys(keyOf(worker), body),
  )
  if (keyed.length < aggregationMembersMin) return err('members_too_few')
  const roster = aggregation.closeRoster()
  if (!roster.ok) return roster
  const numbers = new Map(keyed.map((one) => [one, aggregation.numberOf(keyOf(one))]))
  const numberOf = (worker: AgentId) => numbers.get(worker) as number
  const sharing = await askAll(
    'roster',
    keyed,
    () => rosterMessage.encode(roster.value),
    (worker, body) => {
      const offer = offerMessage.decode(body)
      return offer.ok ? aggregation.takeShares(numberOf(worker), offer.value) : offer
    },
  )
  if (sharing.length > 0) onTasks?.()
  const commitments = new Map<AgentId, Uint8Array>()
  const additions: Promise<[PromiseSettledResult<void>]>[] = []
  const trained = await askAll(
    'task',
    sharing,
    (worker) =>
      taskMessage.encode({ ...taskFor(worker), ...aggregation.sharesFor(numberOf(worker)) }),
    (worker, body) => {
      commitments.set(worker, commit(body))
      const adding = aggregation.takeLongVector(numberOf(worker), wordsOf(body))
      const free = () => onAdded?.(body)
      if (adding.ok)
        additions.push(Promise.allSettled([Promise.resolve(run(adding.value)).then(free)]))
      return adding
    },
  )
  for (const [added] of await Promise.all(additions))
    if (added.status === 'rejected') throw added.reason
  const attendance = aggregation.closeVectors()
  if (!attendance.ok) return attendance
  const agreed = await askAll(
    'attendance',
    trained,
    () => attendanceMessage.encode(attendance.value),
    (worker, signature) => aggregation.takeConsent(numberOf(worker), signature),
  )
  const consents = aggregation.closeConsents()
  if (!consents.ok) return consents
  if ((await parts.mayOpen?.()) === false) return err('members_too_few')
  await askAll(
    'consents',
    agreed,
    () => consentsMessage.encode(consents.value),
    (worker, body) => {
      const opened = openedMessage.decode(body)
      return opened.ok ? aggregation.takeOpened(numberOf(worker), opened.value) : opened
    },
  )
  const sum = await run(aggregation.finishLong())
  if (!sum.ok) return sum
  const sent = trained.map((worker) => ({ worker, commitment: commitments.get(worker)! }))
  return ok({ sum: sum.value, sent, members: keyed.length })
}
