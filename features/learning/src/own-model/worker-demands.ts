// What a worker demands of a training, and whether a plan or a task meets it.

import type { Store } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { fullGraphMembersMax, taskClipMin, taskNoiseMax } from '../limits.ts'
import { quorumOf } from '../quorum.ts'
import type { TaskParameters } from '../rounds/events.ts'
import { refusal } from '../task-account.ts'
import type { GuardAccount } from './guard-account.ts'
import { coveredTasks, hidesWorkers, type TaskPrivacy, usesOf } from './model-budget.ts'

/** What a worker demands, whatever its coordinator says. */
export interface WorkerDemands {
  /** Whether it refuses tasks without secure aggregation. */
  readonly isPrivate?: boolean | undefined
  /** The other workers that it trusts. It refuses sums with about a third of strangers, and tasks without a sum. */
  readonly fellows?: readonly AgentId[] | undefined
  /** Its own budget for all of its data: it refuses tasks without noise, and those beyond this ε. */
  readonly epsilon?: number | undefined
  /** The δ of that budget. The default is 1e-5. */
  readonly delta?: number | undefined
  /** Keeps what has been spent. `epsilon` needs it. */
  readonly store?: Store | undefined
}

export interface GuardDemands extends WorkerDemands {
  /** With `example`, the budget is that of each example, and a training need not hide the whole worker. */
  readonly per?: 'site' | 'example' | undefined
  /** Whether it refuses a plan that its budget covers only in part. */
  readonly needsWholePlan?: boolean | undefined
}

/** How many rounds of a plan a worker can do, and why no more. */
export interface PlanAnswer {
  readonly rounds: number
  readonly reason?: string
}

export const fellowsHint =
  'it counts only on its own noise and that of its fellows, so name the other workers in "fellows"'

/** Returns the noise that these parameters ask for. Throws `LEARNING_TASK_INVALID` if they hide too little. */
export function acceptedPrivacy(
  parameters: TaskParameters,
  { isPrivate = false, fellows, epsilon, per }: GuardDemands,
): TaskPrivacy | undefined {
  if (parameters.isMasked !== true && (isPrivate || fellows !== undefined))
    throw refusal('this worker insists on secure aggregation, but the training lacks --private')
  const privacy = privacyIn(parameters)
  if (epsilon === undefined) return privacy
  if (privacy === undefined)
    throw refusal('this worker has a privacy budget, but the training lacks --epsilon')
  if (privacy.examples !== undefined && per !== 'example')
    throw refusal(
      'the budget of this worker is for all its data, but the training hides only single examples; give the worker per="example"',
    )
  return privacy
}

/** Throws `LEARNING_TASK_INVALID` if the worker takes no part. It spends nothing. */
export function answerPlan(
  parameters: TaskParameters,
  demands: GuardDemands,
  account: GuardAccount,
): PlanAnswer {
  const privacy = acceptedPrivacy(parameters, demands)
  const { rounds, measurements, members } = parameters
  if (!(isCount(rounds) && isCount(measurements) && isCount(members)))
    throw refusal('the plan cannot be read')
  if (privacy === undefined) return { rounds }
  const isShared = parameters.isMasked === true && hidesWorkers(privacy)
  const share = isShared ? bestShare(Math.max(1, members), demands.fellows) : 1
  const covered = coveredTasks({ rounds, measurements }, (tasks) =>
    account.covers(usesOf(privacy, tasks, share)),
  )
  const exceeds = `the training would exceed the budget of this worker, which covers ${covered.rounds} of ${rounds} rounds: ${account.state}`
  const reason = share < 1 ? `${exceeds}; ${fellowsHint}` : exceeds
  if (covered.rounds < rounds && (covered.rounds === 0 || demands.needsWholePlan === true))
    throw refusal(reason)
  return covered.rounds < rounds ? { rounds: covered.rounds, reason } : { rounds }
}

/** What `reliableMembers` gives if as many members as possible are fellows. */
function bestShare(members: number, fellows: readonly AgentId[] | undefined): number {
  const quorum = quorumOf(members)
  if (fellows === undefined || members > fullGraphMembersMax) return 1 / quorum
  const strangers = Math.max(0, members - 1 - fellows.length)
  return Math.max(1, quorum - strangers) / quorum
}

function privacyIn(parameters: TaskParameters): TaskPrivacy | undefined {
  const { updateClip, updateNoise, exampleClip, exampleNoise, metricNoise } = parameters
  const { exampleRate: rate, exampleSteps: steps } = parameters
  const forExamples = [exampleClip, exampleNoise, metricNoise, rate, steps]
  const isForWorkers = updateClip !== undefined || updateNoise !== undefined
  if (forExamples.every((value) => value === undefined)) {
    if (!isForWorkers) return undefined
    if (isUsable(updateClip) && isUsable(updateNoise))
      return { clip: updateClip, noise: updateNoise }
  } else if (isUsable(exampleClip) && isUsable(exampleNoise) && isUsable(metricNoise)) {
    if (!isForWorkers && isUsable(rate) && rate < 1 && isCount(steps) && steps > 0)
      return { clip: exampleClip, noise: exampleNoise, examples: { rate, steps, metricNoise } }
  }
  throw refusal('this training asks for noise or a limit that would not hide the data')
}

function isUsable(value: unknown): value is number {
  return typeof value === 'number' && value >= taskClipMin && value <= taskNoiseMax
}

function isCount(value: unknown): value is number {
  return Number.isSafeInteger(value) && Number(value) >= 0
}
