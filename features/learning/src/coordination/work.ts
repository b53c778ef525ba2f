// The worker's side of a training, whatever it trains: it finds the coordinator that leads, and does its tasks.

import {
  type Clock,
  equalBytes,
  type Logger,
  type Random,
  utf8Decode,
  utf8Encode,
} from '@myelin/base'
import {
  type BackoffOptions,
  type CoordinatorClient,
  type PeerTarget,
  Refusal,
  type WorkerAgent,
  workLoop,
} from '@myelin/fabric'
import type { TaskAssignment } from '@myelin/wire'
import { demand, LearningError } from '../errors.ts'
import type { ReceiptChecker } from '../receipts/receipt-checker.ts'
import { failureKind, farewellKind } from './farewell.ts'

/** The coordinator of a training, or all that stand by for each other. A function gives another one at each call. */
export type Coordinators = PeerTarget | readonly PeerTarget[] | (() => PeerTarget)

export interface WorkerParts {
  readonly agent: WorkerAgent
  readonly coordinator: Coordinators
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  readonly signal: AbortSignal
  /** How long the coordinator may be away while the worker waits for it. */
  readonly patienceMs: number
}

/** What a worker does in one kind of training. */
export interface Work {
  /** What it says when it registers. */
  readonly metadata: Uint8Array
  readonly receipts: ReceiptChecker | undefined
  run(task: TaskAssignment, client: CoordinatorClient): Promise<void>
  /**
   * What the coordinator may hear of an error of `run`, whose own text may quote the data. Undefined for an error of the
   * connection, after which the worker goes on.
   */
  disclose(error: unknown): { readonly detail?: string; readonly isRefusal: boolean } | undefined
  /** Called with each failure to reach the coordinator. A result ends the work with that error. */
  onAway?(error: unknown): Error | undefined
}

/** With this action, a worker says why it does not answer a question. */
export const declineAction = 'declined'
/** The metadata of a site with a table begins with it. */
export const tableMark: Uint8Array = utf8Encode('table')

/** A standby takes over within seconds, so its workers ask that often. */
const standbyBackoff: BackoffOptions = { firstMs: 100, maxMs: 2_000 }

export function hasTable(metadata: Uint8Array): boolean {
  return equalBytes(metadata.subarray(0, tableMark.length), tableMark)
}

/** The options of `workLoop` with which a worker asks one coordinator after the other until one accepts it. */
export function inTurn(coordinators: Coordinators): {
  readonly coordinator: PeerTarget | (() => PeerTarget)
  readonly backoff?: BackoffOptions
} {
  if (typeof coordinators === 'string') return { coordinator: coordinators }
  if (typeof coordinators === 'function')
    return { coordinator: coordinators, backoff: standbyBackoff }
  const isUsable = coordinators.length > 0 && coordinators.every((one) => typeof one === 'string')
  demand(isUsable, 'LEARNING_OPTION_INVALID', 'coordinator must name one agent or more')
  let turn = 0
  return inTurn(() => coordinators[turn++ % coordinators.length]!)
}

/**
 * Does tasks until the training ends or the signal aborts. Rejects if the training or a task fails, or the coordinator
 * stays away.
 */
export async function workUntilEnd(parts: WorkerParts, work: Work): Promise<void> {
  const { agent, clock, random, logger, patienceMs } = parts
  const over = new AbortController()
  let failure: { readonly error: unknown } | undefined
  const giveUp = (error: unknown) => {
    failure = { error }
    over.abort()
  }
  await workLoop({
    agent,
    clock,
    random,
    logger,
    ...inTurn(parts.coordinator),
    signal: AbortSignal.any([parts.signal, over.signal]),
    metadata: work.metadata,
    onNotice: work.receipts?.take,
    onAway: (awayMs, error) => {
      const final = work.onAway?.(error)
      if (final !== undefined) return giveUp(final)
      const message = `the coordinator has been away for ${patienceMs / 1000} s`
      if (awayMs >= patienceMs) giveUp(new LearningError('LEARNING_SWARM_FAILED', message))
    },
    work: async (task, client) => {
      if (task.kind === farewellKind) return over.abort()
      if (task.kind === failureKind) {
        const message = `the training has failed: ${shown(utf8Decode(task.body) ?? '')}`
        return giveUp(new LearningError('LEARNING_SWARM_FAILED', message))
      }
      try {
        await work.run(task, client)
      } catch (error) {
        const disclosed = parts.signal.aborted ? undefined : work.disclose(error)
        if (disclosed === undefined) throw error
        const { detail, isRefusal } = disclosed
        const status = {
          state: 'failed',
          taskId: task.taskId,
          ...(detail && { detail: detail.slice(0, 400).toWellFormed() }),
          ...(isRefusal && { metrics: { isRefusal: 1 } }),
        } as const
        await agent.send(client.coordinator, 'status-update', status).catch(() => {})
        giveUp(error)
      }
    },
  })
  if (failure !== undefined) throw failure.error
}

/** Answers the question that a worker has got, or declines it if `answer` throws a `Refusal`. */
export async function reportAnswer(
  agent: WorkerAgent,
  client: CoordinatorClient,
  answer: () => Promise<Uint8Array>,
): Promise<void> {
  try {
    client.report(await answer())
  } catch (error) {
    if (!(error instanceof Refusal)) throw error
    const decline = { action: declineAction, body: utf8Encode(error.message) }
    // If this is lost, the worker gets the question again.
    await agent.request(client.coordinator, 'coordination', decline).catch(() => {})
  }
}

/** The text is the coordinator's. */
export function shown(text: string): string {
  return text.slice(0, 2_000).replace(/\p{C}/gu, ' ')
}
