// The function that a program gives to `agent.jobs.work`.

import type {
  CallerInput,
  CallerOutput,
  Contract,
  HandlerOutput,
  HandlerPayload,
} from '@myelin/base/contracts'
import type { AgentId } from '@myelin/identity'
import type { Labels } from './job-names.ts'
import type { ChildOptions, ReceiveOptions, StepOptions } from './options.ts'

/** A message whose signature, and the right of whose sender, this worker has checked. */
interface JobMessage<Value> {
  readonly value: Value
  readonly from: AgentId
}

/** What the function of a step with options gets. */
export interface StepContext {
  /** Aborts when the step's time is over, and as the `signal` of its job does. */
  readonly signal: AbortSignal
  /** Counts the attempts of this step from 1. */
  readonly attempt: number
}

type StepResult<Given> = Given extends
  | AsyncGenerator<unknown, infer Result>
  | Generator<unknown, infer Result>
  ? Result
  : Given

/** The steps and waits of a job (docs/guides/jobs/workflows.md). Each needs a name that is unique in its job. */
export interface JobSteps {
  /**
   * Runs `work`, stores its result and returns the stored copy. Later runs of the handler get that
   * copy without running it. A step that was cut off before it was stored runs again. A generator
   * yields parts of the job first.
   *
   * It rejects with `JOB_STEP` if `work` throws in its last attempt, or gives a value that cannot be
   * stored. The `cause` is the stored copy of the error.
   *
   * @example
   * const plan = await job.step('plan', () => askModel(job.input))
   */
  step<Given>(name: string, work: () => Given): Promise<StepResult<Awaited<Given>>>
  /**
   * Runs a step with its own attempts, time limit or rate limit.
   *
   * It rejects as a step without options does.
   *
   * @example
   * await job.step('plan', ({ signal }) => askModel(job.input, signal), { timeLimitMs: 60_000 })
   */
  step<Given>(
    name: string,
    work: (step: StepContext) => Given,
    options: StepOptions,
  ): Promise<StepResult<Awaited<Given>>>
  /**
   * Sleeps for so many ms, or until a date, without a slot. The handler then begins again.
   *
   * It rejects only with the reason of an abort, such as `JOB_CANCELLED`.
   *
   * @example
   * await job.sleep('cool down', 60_000)
   */
  sleep(name: string, time: number | Date): Promise<void>
  /**
   * Sleeps until the job has a message of `send` or `answer`. After `timeoutMs`, it resolves with undefined.
   *
   * It rejects as `sleep` does.
   *
   * @example
   * const answer = await job.receive('approval', { question: 'Refund?', choices: ['yes', 'no'] })
   */
  receive<const Choice extends string>(
    name: string,
    options: ReceiveOptions & { readonly choices: readonly Choice[] },
  ): Promise<JobMessage<Choice> | undefined>
  /**
   * Without `choices`, the message can have any value.
   *
   * It rejects as `sleep` does.
   *
   * @example
   * const answer = await job.receive<string>('approval', { timeoutMs: 86_400_000 })
   */
  receive<Value = unknown>(
    name: string,
    options?: ReceiveOptions,
  ): Promise<JobMessage<Value> | undefined>
  /**
   * Starts a child job once, sleeps until it has ended, and returns its result.
   *
   * It rejects with `JOB_DEAD` or `JOB_CANCELLED` if there is none, and with `JOB_FORBIDDEN` or
   * `JOB_FULL` if the keeper refuses the child.
   *
   * @example
   * const summary = await job.child<string>('page 1', 'summarise', page)
   */
  child<Result = unknown>(
    name: string,
    queue: string,
    input?: unknown,
    options?: ChildOptions,
  ): Promise<Result>
  /**
   * Does the same in the queue of a contract. An input that does not fit makes this job dead.
   *
   * It also rejects with a `Refusal` for a result that does not fit.
   *
   * @example
   * const { risk } = await job.child('assess', assess, job.input)
   */
  child<Of extends Contract>(
    name: string,
    contract: Of,
    input: CallerInput<Of>,
    options?: ChildOptions,
  ): Promise<CallerOutput<Of>>
  /**
   * Ends this run, and begins the handler again after up to a day, at no cost in attempts. A step
   * that calls it runs again.
   *
   * It never resolves. Inside a step, it rejects with `JOB_ASLEEP`, so that the step unwinds.
   *
   * @example
   * if (response.status === 429) await job.retryAfter(60_000)
   */
  retryAfter(delayMs: number): Promise<never>
}

/** What a handler gets. */
export interface RunningJob<Input = unknown, Saved = unknown> extends JobSteps {
  readonly id: string
  readonly queue: string
  readonly input: Input
  /** The `labels` of `submit`, on the word of `from`. Empty if the job has none. */
  readonly labels: Labels
  /** Aborts when the job is cancelled or this run ends in a sleep, its time is over, its lease is lost or the worker closes. */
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

type Returned<Result> =
  | Result
  | PromiseLike<Result>
  | Generator<unknown, Result>
  | AsyncGenerator<unknown, Result>

/** The handler for the queue of a contract. */
export type ContractHandler<Of extends Contract, Saved = unknown> = (
  job: RunningJob<HandlerPayload<Of>, Saved>,
) => Returned<HandlerOutput<Of>>
