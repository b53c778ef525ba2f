// Follows a job to its end for `job watch` and `job submit`, also while its agent restarts.

import { base64urlEncode } from '@myelin/base'
import {
  type OptionSpecs,
  type Output,
  printableReason,
  StopRequest,
  tellingStop,
} from '@myelin/command'
import { isEnd } from '../../backend.ts'
import { describeWait } from '../../describe-wait.ts'
import { jobError } from '../../errors.ts'
import type { JobEvent } from '../../job.ts'
import { jobIdPattern } from '../../job-rules.ts'
import {
  codeOf,
  isAgentGone,
  type JobCalls,
  nap,
  type Reaching,
  runningAgent,
  withJobs,
} from './job-agent.ts'
import { isInParts, roomForOutput, shown, ValueWriter } from './job-output.ts'

export interface Following extends Reaching {
  readonly output: Output
  readonly environment: Readonly<Record<string, string | undefined>>
  readonly id: string
  readonly at: string | undefined
  readonly after?: string | undefined
  readonly hasParts: boolean
  readonly timeoutMs: number | undefined
}

const exitCodes: Readonly<Record<string, number>> = {
  JOB_DEAD: 3,
  JOB_CANCELLED: 4,
  JOB_TIMEOUT: 5,
}

export const exitDetails =
  'The exit code is 0 if the job is done, 3 if it is dead, 4 if it was cancelled, and 5 after --timeout-ms. Neither that nor Ctrl-C cancels the job.'

export const waitOption = {
  'timeout-ms': {
    kind: 'text',
    value: 'MS',
    describes: 'Stop waiting after this time, such as 90s (default: never).',
  },
} as const satisfies OptionSpecs

export const withoutAgent = 'start it with "myelin up", or a worker with "myelin work"'

/** Resolves with the exit code. */
export async function followJob(following: Following): Promise<number> {
  const { id, output, timeoutMs } = following
  const late = timeoutMs === undefined ? [] : [AbortSignal.timeout(timeoutMs)]
  const follower = new Follower({
    ...following,
    signal: AbortSignal.any([following.signal, ...late]),
  })
  try {
    await tellingStop(follower.run(), `the job ${id} goes on`)
    return 0
  } catch (cause) {
    const isLate = cause === late[0]?.reason
    const error = isLate
      ? jobError('JOB_TIMEOUT', `the job ${id} has not ended in ${timeoutMs} ms, and goes on`)
      : cause
    const { code = '', message } = error as { code?: string; message: string }
    if (output.isJson && error instanceof StopRequest) {
      output.record({ kind: 'error', id, error: { code: 'STOPPED', message } }, () => '')
      return 1
    }
    if (exitCodes[code] === undefined) throw error
    if (output.isJson) output.record({ kind: 'error', id, error: { code, message } }, () => '')
    output.note(`error: ${code}: ${message}`)
    return exitCodes[code]
  }
}

class Follower {
  readonly #terms: Following
  readonly #writer: ValueWriter
  #after: string | undefined
  #said: string | undefined
  /** The job whose command this is, so that health can tell when a queue waits for itself. */
  readonly #parent: string | undefined

  constructor(terms: Following) {
    this.#terms = terms
    this.#writer = new ValueWriter(terms.output)
    this.#after = terms.after
    this.#parent = jobIdPattern.exec(terms.environment.MYELIN_JOB_ID ?? '')?.[0]
  }

  async run(): Promise<void> {
    const { signal, output } = this.#terms
    try {
      let isOver = await withJobs(this.#terms, (calls) => this.#follow(calls))
      while (!isOver) {
        this.#say(`the job waits for its agent, which is not running; ${withoutAgent}`)
        await nap(signal)
        const running = await runningAgent(this.#terms)
        await running?.[Symbol.asyncDispose]()
        if (running !== undefined)
          isOver = await withJobs(this.#terms, (calls) => this.#follow(calls))
      }
    } finally {
      if (output.isTerminal) this.#writer.endLine()
    }
  }

  /** Resolves with false if the job cannot end until the agent runs. */
  async #follow(calls: JobCalls): Promise<boolean> {
    const { id, at, signal, hasParts } = this.#terms
    try {
      const status = await calls.call('job-status', { id, at }, signal).catch((error: unknown) => {
        if (codeOf(error) !== 'JOB_UNREACHABLE') throw error
        this.#say(`the job waits for its keeper: ${(error as Error).message}`)
      })
      if (status !== undefined && !isEnd(status.state)) {
        // A command that kept the file would keep the agent from its jobs.
        if (!calls.isDaemon && (await calls.call('job-place', { at }, signal)).isOwn) return false
        if (status.workers === 0) this.#say(`the job waits: ${describeWait(status)}`)
      }
      if (hasParts) await this.#printParts(calls)
      await this.#printResult(calls)
      return true
    } catch (error) {
      if (calls.isDaemon && isAgentGone(error)) return false
      throw error
    }
  }

  async #printParts(calls: JobCalls): Promise<void> {
    const { id, at, signal } = this.#terms
    for await (const { events } of await calls.follow(
      'job-events',
      { id, at, after: this.#after, parent: this.#parent },
      signal,
    )) {
      for (const event of events) this.#print(event)
      await roomForOutput(signal)
    }
  }

  #print(event: JobEvent): void {
    const { id, output } = this.#terms
    this.#after = event.cursor
    if (output.isJson)
      output.record(event.kind === 'part' ? { ...event, ...shown(event.value) } : event, () => '')
    else if (event.kind === 'part') this.#writer.write(event.value)
    else if (output.isTerminal) {
      this.#writer.restart()
      output.note(`a later attempt replaces the parts from number ${event.index} on`)
    } else {
      const problem = `a later attempt of the job ${id} has replaced parts that were printed`
      throw jobError(
        'JOB_REWOUND',
        `${problem}; watch it again, or wait for its result with --wait`,
      )
    }
  }

  async #printResult(calls: JobCalls): Promise<void> {
    const { id, at, signal, output, hasParts } = this.#terms
    const asked = { id, at, parent: this.#parent }
    const { value, worker, proof } = await calls.call('job-result', asked, signal)
    if (output.isJson) {
      const result = { kind: 'result', id, ...shown(value), worker, proof: base64urlEncode(proof) }
      return output.record(result, () => '')
    }
    if (isInParts(value)) {
      if (!hasParts) await this.#printParts(calls)
      if (output.isTerminal || this.#writer.hasWritten(value)) return
      throw jobError(
        'JOB_PROTOCOL',
        `the parts of the job ${id} are not what its worker has signed`,
      )
    }
    if (this.#writer.hasWritten(value)) return
    this.#writer.endLine()
    this.#writer.write(value)
  }

  #say(text: string): void {
    if (text !== this.#said) this.#terms.output.note(printableReason(text))
    this.#said = text
  }
}
