// The function that a program gives to `agent.jobs.work`.

import type { AgentId } from '@myelin/identity'

/** What a handler gets. */
export interface RunningJob<Input = unknown, Saved = unknown> {
  readonly id: string
  readonly queue: string
  readonly input: Input
  /** Aborts when the job is cancelled, its time is over, its lease is lost or the worker closes. */
  readonly signal: AbortSignal
  /** The agent that has given this worker the job. Its identity is proved. */
  readonly from: AgentId
  /** The agent that has submitted the job, on the word of `from`. */
  readonly submitter: AgentId
  /** Counts from 1. It can exceed the job's `attempts`, because not every attempt counts. */
  readonly attempt: number
  /** Larger than that of each earlier attempt, so that other systems can refuse stale writes. */
  readonly fence: number
  /** What an earlier attempt has saved last. */
  readonly checkpoint: Saved | undefined
  /** The span of this attempt, as the header `traceparent` has it. */
  readonly trace: string | undefined
  /**
   * Stores a checkpoint. The next attempt gets it, and its parts follow those yielded before this
   * call.
   *
   * It rejects with `JOB_INPUT` for a value that cannot be stored, and with `JOB_LOST` or
   * `JOB_CANCELLED` if the attempt has ended.
   *
   * @example
   * await save({ page: 7 })
   */
  save(checkpoint: Saved): Promise<void>
}

/** Returns the result. A generator yields parts first. Throw a `Refusal` to fail without another attempt. */
export type JobHandler<Input = unknown, Saved = unknown> = (
  job: RunningJob<Input, Saved>,
) => unknown
