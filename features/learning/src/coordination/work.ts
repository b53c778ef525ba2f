// The worker's side of a training, whatever it trains: it finds the coordinator that leads, and does its tasks.

import { type Clock, type Logger, MyelinError, type Random, utf8Decode } from '@myelin/base'
import { type BackoffOptions, type PeerTarget, type WorkerAgent, workLoop } from '@myelin/fabric'
import type { AgentId } from '@myelin/identity'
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
  run(task: TaskAssignment, coordinator: AgentId): Promise<void>
  /** What the coordinator may hear of an error of `run`, whose own text may quote the data. */
  disclose(error: unknown): { readonly detail?: string; readonly isRefusal: boolean }
}

const pathFaults = /^(?:TRANSPORT_|SESSION_(?:HANDSHAKE|PROTOCOL|RECORD_OPEN|TIMESTAMP))/
/** A standby takes over within seconds, so its workers ask that often. */
const standbyBackoff: BackoffOptions = { firstMs: 100, maxMs: 2_000 }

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
    onAway: (awayMs) => {
      const message = `the coordinator has been away for ${patienceMs / 1000} s`
      if (awayMs >= patienceMs) giveUp(new LearningError('LEARNING_SWARM_FAILED', message))
    },
    work: async (task, { coordinator }) => {
      if (task.kind === farewellKind) return over.abort()
      if (task.kind === failureKind)
        return giveUp(
          new LearningError('LEARNING_SWARM_FAILED', shown(utf8Decode(task.body) ?? '')),
        )
      try {
        await work.run(task, coordinator)
      } catch (error) {
        if (isPassing(error)) throw error
        const { detail, isRefusal } = work.disclose(error)
        const status = {
          state: 'failed',
          taskId: task.taskId,
          ...(detail && { detail: detail.slice(0, 400).toWellFormed() }),
          ...(isRefusal && { metrics: { isRefusal: 1 } }),
        } as const
        await agent.send(coordinator, 'status-update', status).catch(() => {})
        giveUp(error)
      }
    },
  })
  if (failure !== undefined) throw failure.error
}

/** The text is the coordinator's. */
export function shown(text: string): string {
  return text.slice(0, 2_000).replace(/\p{C}/gu, ' ')
}

/** What happens on the path, as at a captive portal, must not cost a result. */
function isPassing(error: unknown): boolean {
  if (!(error instanceof MyelinError)) return false
  return error.kind === 'recoverable' || pathFaults.test(error.code)
}
