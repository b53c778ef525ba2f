// Keeps a busy worker registered. It holds a request open at the coordinator, so the pool does not take
// the session for idle, and a lost connection or a restarted coordinator shows at once.

import {
  backoffMs,
  type Clock,
  describeError,
  emptyBytes,
  type Logger,
  type Random,
  sleep,
} from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import type { Coordination, TaskAssignment } from '@myelin/wire'
import type { Agent } from '../agent.ts'
import { taskWaitMs } from '../limits.ts'

/** A task that is shorter costs no request, and a coordinator that answers at once gets no more than one in this time. */
const pauseMs = 1_000
const retry = { firstMs: 100, maxMs: 5_000 }

interface ContactParts {
  readonly agent: Pick<Agent, 'request'>
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  readonly signal: AbortSignal
  /** Connects and registers again. */
  readonly register: (signal: AbortSignal) => Promise<{ readonly coordinator: AgentId }>
}

interface Contact {
  /** Returns the task with which the coordinator has dismissed its workers meanwhile, if it has. */
  end(): TaskAssignment | undefined
}

export function stayInTouch(first: AgentId, parts: ContactParts): Contact {
  const { agent, clock, random, logger } = parts
  const ended = new AbortController()
  let coordinator: AgentId | undefined = first
  let last: TaskAssignment | undefined
  const ask = async (signal: AbortSignal): Promise<void> => {
    coordinator ??= (await parts.register(signal)).coordinator
    const question = { action: 'still-working', body: emptyBytes }
    const options = { signal, stallMs: 3 * taskWaitMs }
    const { type, payload } = await agent.request(coordinator, 'coordination', question, options)
    if (type === 'task-assignment') last = payload as TaskAssignment
    else if ((payload as Coordination).action === 'not-registered') coordinator = undefined
  }
  const run = async (signal: AbortSignal): Promise<void> => {
    for (let failures = 0; last === undefined && !signal.aborted; ) {
      let waitMs = pauseMs
      try {
        await ask(signal)
        failures = 0
      } catch (error) {
        if (signal.aborted) return
        const reason = describeError(error)
        failures += 1
        coordinator = undefined
        waitMs = backoffMs(failures, random, retry)
        if (failures === 1) logger.log('info', 'coordinator-lost', { reason })
      }
      await sleep(clock, waitMs, signal).catch(() => {})
    }
  }
  const timer = clock.setTimer(
    pauseMs,
    () => void run(AbortSignal.any([parts.signal, ended.signal])),
  )
  return {
    end: () => {
      timer.cancel()
      ended.abort()
      return last
    },
  }
}
