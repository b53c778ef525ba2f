// The coordinator of a training, whatever it trains. It takes turns with its standbys, runs the rounds, signs their
// receipts and dismisses the workers. A kind of training brings its tasks, its arithmetic and its checkpoint.

import { type Clock, type Logger, type Store, sleep } from '@myelin/base'
import type { Agent, Coordinator } from '@myelin/fabric'
import { LearningError } from '../errors.ts'
import { type ReceiptTerms, sendReceipts } from '../receipts/receipt-notice.ts'
import { type RoundEvent, type RoundTask, runRounds } from '../rounds/engine.ts'
import type { LeadershipEvent } from '../rounds/events.ts'
import { Leadership, type SharedTraining } from '../standby/leadership.ts'
import { releaseStore } from '../standby/store-claim.ts'
import type { TrainingCluster } from '../standby/training-cluster.ts'
import type { StatementSigner } from '../statement-signer.ts'
import { dismissWorkers } from './farewell.ts'

/** What the coordinator of every training needs. */
export interface CoordinatorParts {
  /** The agent that coordinates the training. */
  readonly agent: Agent
  readonly clock: Clock
  readonly logger: Logger
  /** Keeps the checkpoints, and the account of a training with a privacy budget. */
  readonly store: Store
  /** Stops the training when it aborts. */
  readonly signal: AbortSignal
  /** Signs a receipt for each round, with which the workers check that their updates counted. */
  readonly signer?: StatementSigner
  /**
   * Makes this one of several coordinators, of which one leads and the others stand by. Make the same call at each
   * member, with a store of its own. All resolve with the outcome; keep the agent open for some seconds after that.
   */
  readonly cluster?: TrainingCluster | undefined
}

/** A training, from a start or a takeover until its end or the next stop. */
export interface Training<Report, Outcome> extends RoundTask<Report>, AsyncDisposable {
  /** Gives out its tasks. */
  readonly coordinator: Coordinator
  /** Whether the workers get no last task. */
  readonly keepsWorkers?: boolean
  /** Called when the round is stored. */
  receiptOf(report: Report): ReceiptTerms
  /** Called after the last round, before the workers are dismissed. */
  finish(): Promise<Outcome>
}

/** A kind of training, with its plan. */
export interface TrainingKind<Report, Outcome> extends SharedTraining<Outcome> {
  readonly hasBudget: boolean
  /** Ends the training for good when it aborts, with its last finished round. */
  readonly end?: AbortSignal | undefined
  readonly onEvent: (event: RoundEvent | LeadershipEvent) => void
  open(store: Store, signal: AbortSignal): Promise<Training<Report, Outcome>>
}

/** The answer to a refused worker needs a moment to leave. */
const lastAnswerMs = 200

/** Runs a training to its end. */
export async function runCoordinator<Report, Outcome>(
  parts: CoordinatorParts,
  kind: TrainingKind<Report, Outcome>,
): Promise<Outcome> {
  const { cluster, store } = parts
  if (cluster !== undefined) {
    const leadership = new Leadership({ ...parts, cluster, onLeadership: kind.onEvent }, kind)
    return await leadership.run((shared, signal) => lead({ ...parts, store: shared, signal }, kind))
  }
  await releaseStore(store, kind)
  const outcome = await lead(parts, kind)
  // This comes last, because a start without the checkpoint is another training.
  await kind.discard?.(store)
  return outcome
}

async function lead<Report, Outcome>(
  { store, clock, signal, signer }: CoordinatorParts,
  kind: TrainingKind<Report, Outcome>,
): Promise<Outcome> {
  const { rounds, end, onEvent } = kind
  const either = end === undefined ? signal : AbortSignal.any([signal, end])
  await using training = await kind.open(store, either)
  const { coordinator } = training
  const onStored = async (report: Report) => {
    if (signer !== undefined) await sendReceipts(coordinator, signer, training.receiptOf(report))
  }
  try {
    await runRounds(training, { rounds, signal: either, tell: onEvent, onStored }).catch(
      (error) => {
        if (end?.aborted !== true || error !== end.reason) throw error
      },
    )
    const outcome = await training.finish()
    if (!training.keepsWorkers)
      await dismissWorkers(coordinator, training.done(), { clock, signal })
    return outcome
  } catch (error) {
    // Otherwise the workers wait for the training to go on.
    if (signal.aborted || !kind.isFinal(error)) throw error
    const failure = error instanceof LearningError ? error.message : 'the coordinator has failed'
    // A worker of this machine that learns of the failure stops the training, which must not hide the cause.
    await dismissWorkers(coordinator, training.done(), { clock, signal, failure })
      .then(() => sleep(clock, lastAnswerMs, signal))
      .catch(() => {})
    throw error
  }
}
