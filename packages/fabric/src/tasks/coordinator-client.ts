// The worker's side of the coordinator: it registers, asks for a task and reports the result, and
// continues after lost connections and restarts of the coordinator.

import {
  type BackoffOptions,
  backoffMs,
  type Clock,
  describeError,
  emptyBytes,
  hasReason,
  type Logger,
  type Random,
  sleep,
} from '@myelin/base'
import type { PeerTarget } from '@myelin/connections'
import { FabricError } from '@myelin/connections'
import type { AgentId } from '@myelin/identity'
import type { Coordination, TaskAssignment } from '@myelin/wire'
import type { Agent } from '../agent.ts'
import { taskWaitMs } from '../limits.ts'
import { stayInTouch } from './stay-in-touch.ts'

const leaveMs = 1_000

/** A worker's connection to a coordinator. */
export interface CoordinatorClient {
  /** The agent that distributes the tasks. */
  readonly coordinator: AgentId
  /** Registers this worker. Call it again after the connection was lost. */
  registerAgent(metadata?: Uint8Array): Promise<void>
  /** Sends the result of the present task with the next request for a task. It is lost if that request fails. */
  report(result: Uint8Array): void
  /** Resolves with a task, or with undefined if there was none for a while; then ask again. */
  requestTaskAssignment(signal?: AbortSignal): Promise<TaskAssignment | undefined>
}

/** What a worker needs of its agent. */
export type WorkerAgent = Pick<Agent, 'connect' | 'request' | 'send'>

/** Hears what a coordinator has passed to `notify`. */
type OnNotice = ((notice: Coordination) => void) | undefined

/** Connects to a coordinator. */
export async function connectCoordinator(
  agent: WorkerAgent,
  target: PeerTarget,
  signal?: AbortSignal,
  onNotice?: OnNotice,
): Promise<CoordinatorClient> {
  const { agent: coordinator } = await agent.connect(target, { signal })
  const request: Coordination = { action: 'request-task', body: emptyBytes }
  let next = request
  return {
    coordinator,
    report: (body) => {
      next = { action: 'report-task', body }
    },
    registerAgent: async (metadata = emptyBytes) => {
      const answer = await agent.request(
        coordinator,
        'coordination',
        { action: 'register', body: metadata },
        { signal },
      )
      if (answer.type !== 'coordination') throw unexpected(answer.type)
    },
    requestTaskAssignment: async (taskSignal) => {
      const question = next
      next = request
      // The coordinator holds the request until there is a task, so this timeout has to be longer
      // than its own.
      const options = { signal: taskSignal ?? signal, stallMs: 3 * taskWaitMs }
      const answer = await agent.request(coordinator, 'coordination', question, options)
      if (answer.type === 'task-assignment') return answer.payload as TaskAssignment
      if (answer.type !== 'coordination') throw unexpected(answer.type)
      const notice = answer.payload as Coordination
      if (notice.action !== 'no-task') onNotice?.(notice)
      return undefined
    },
  }
}

/** The parts and settings of `workLoop`. */
export interface WorkLoopOptions {
  readonly agent: WorkerAgent
  /** The agent that distributes the tasks. A function is asked before each attempt to reach it. */
  readonly coordinator: PeerTarget | (() => PeerTarget)
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  /** Information about this worker, which the coordinator stores without reading it. */
  readonly metadata?: Uint8Array
  /** Does one task and reports its result. If it throws, only this attempt fails. */
  readonly work: (task: TaskAssignment, client: CoordinatorClient) => Promise<void>
  readonly onNotice?: OnNotice
  readonly signal: AbortSignal
  /** Whether the worker tells its coordinator when the signal aborts, so that no round waits for it. */
  readonly leavesOnAbort?: boolean
  /** The pauses between attempts to reach the coordinator. */
  readonly backoff?: BackoffOptions
  /** Called after each failure, with the time since the first one. It does not count while `work` runs. */
  readonly onAway?: (awayMs: number, error: unknown) => void
}

/**
 * Works until the signal aborts: connects, registers and takes tasks. After a failure it waits and
 * connects again, also while `work` runs. Rejects with `FABRIC_HANDLER_REFUSED` if the coordinator does not accept this worker.
 */
export async function workLoop(options: WorkLoopOptions): Promise<void> {
  const { agent, coordinator, clock, random, logger, signal } = options
  const register = async (until: AbortSignal): Promise<CoordinatorClient> => {
    const target = typeof coordinator === 'function' ? coordinator() : coordinator
    const client = await connectCoordinator(agent, target, until, options.onNotice)
    await client.registerAgent(options.metadata)
    return client
  }
  let awaySinceMs: number | undefined
  const takeTasks = async (client: CoordinatorClient): Promise<void> => {
    let dismissal: TaskAssignment | undefined
    awaySinceMs = undefined
    try {
      while (!signal.aborted) {
        const task = await client.requestTaskAssignment(signal)
        if (task === undefined) continue
        const contact = stayInTouch(client.coordinator, { ...options, register })
        try {
          await options.work(task, client)
        } finally {
          dismissal = contact.end()
        }
      }
    } catch (error) {
      if (dismissal !== undefined && !signal.aborted) await options.work(dismissal, client)
      throw error
    } finally {
      const leave = { action: 'leave', body: emptyBytes }
      if (signal.aborted && options.leavesOnAbort === true)
        agent
          .request(client.coordinator, 'coordination', leave, { stallMs: leaveMs })
          .catch(() => {})
    }
  }
  let failures = 0
  while (!signal.aborted) {
    try {
      const client = await register(signal)
      failures = 0
      await takeTasks(client)
    } catch (error) {
      if (signal.aborted) return
      if (hasReason(error, 'worker_not_accepted')) throw error
      failures += 1
      awaySinceMs ??= clock.monotonicMs()
      options.onAway?.(clock.monotonicMs() - awaySinceMs, error)
      const delayMs = backoffMs(failures, random, options.backoff)
      logger.log('info', 'coordinator-lost', {
        reason: describeError(error),
        retryMs: Math.round(delayMs),
      })
      await sleep(clock, delayMs, signal).catch(() => {})
    }
  }
}

function unexpected(type: string): FabricError {
  return new FabricError(
    'FABRIC_TASK',
    `the coordinator answered with ${type}; it may run another version of Myelin`,
  )
}
