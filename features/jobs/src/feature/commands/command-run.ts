// One job as one run of a command.

import { once } from 'node:events'
import { causeSeparator, describeError } from '@myelin/base'
import type { Environment, Group, ProcessGroups } from '@myelin/command/processes'
import { reasonLengthMax } from '../../limits.ts'
import type { jobVariables } from '../names.ts'
import type { GivenJob } from '../worker-protocol.ts'
import { outputOf } from './command-output.ts'
import { bytesOf } from './job-output.ts'
import { OutputLines } from './output-lines.ts'

export interface CommandTerms {
  readonly command: readonly string[]
  readonly environment: Environment
  readonly groups: ProcessGroups
  /** Whether the daemons of a command that succeeds end too. Those of any other always do. */
  readonly endsDaemons: boolean
  /** Gets the standard error of the command. */
  complains(text: string): void
}

export interface RunParts {
  readonly job: GivenJob
  readonly signal: AbortSignal
  /** The command waits while this does. */
  send(parts: readonly unknown[]): Promise<unknown>
  /** Called if SIGTERM or SIGINT from elsewhere has ended the command. */
  interrupted(): void
}

export type CommandEnding =
  | { readonly result: unknown }
  | { readonly error: string; readonly stack?: string; readonly isTemporary?: boolean }

/** The words before it take the rest of a reason. */
const tailLengthMax = reasonLengthMax - 100

/** One read can have 32,768 short lines, and the agent has each part of a call in memory several times. */
const sentPartsMax = 2048

/** The exit codes are those of a shell or runtime that has caught one of the signals. */
const interruptions: readonly unknown[] = ['SIGINT', 'SIGTERM', 130, 143]

/** EX_TEMPFAIL of sysexits.h. */
const temporaryFailure = 75

/** Never rejects. Resolves when nothing of the command runs any more, except for spared daemons. */
export async function runCommand(terms: CommandTerms, parts: RunParts): Promise<CommandEnding> {
  const { job, signal } = parts
  let group: Group | undefined
  let isStopped = false
  // The pipes stay open until then, so that a command can say its last words.
  const stop = async () => {
    isStopped = true
    await group?.end()
    for (const pipe of group?.child.stdio ?? []) pipe?.destroy()
  }
  signal.addEventListener('abort', stop)
  try {
    const { TRACEPARENT: _, ...inherited } = terms.environment
    group = terms.groups.start(terms.command, { ...inherited, ...variablesOf(job) })
    const { child } = group
    await once(child, 'spawn')
    let tail = ''
    child.stderr.setEncoding('utf8').on('data', (text: string) => {
      tail = (tail + text).slice(-tailLengthMax)
      terms.complains(text)
    })
    // A command need not read its input.
    child.stdin.on('error', () => {}).end(bytesOf(job.input))
    const lines = new OutputLines()
    let failure: unknown
    const send = async (some: readonly unknown[]) => {
      for (let at = 0; at < some.length && !isStopped; at += sentPartsMax)
        await parts.send(some.slice(at, at + sentPartsMax)).catch((error: unknown) => {
          failure = error
          void stop()
        })
    }
    for await (const chunk of outputOf(group)) await send(lines.push(chunk))
    await send(lines.rest())
    const { exitCode: code, signalCode: killer } = child
    if (isStopped) throw failure ?? signal.reason
    if (code === 0) {
      const result = lines.result()
      if (!terms.endsDaemons && !(await group.spareDaemons()))
        terms.complains(
          `a background process of the job ${job.id} is ended; to keep it, start it with: setsid PROGRAM >log 2>&1 &\n`,
        )
      return { result }
    }
    if (interruptions.includes(code ?? killer)) parts.interrupted()
    const how = code === null ? `was killed by ${killer}` : `has ended with the exit code ${code}`
    const words = tail.trim().toWellFormed()
    return {
      error: `the command ${how}${words === '' ? '' : causeSeparator + words}`,
      stack: words,
      isTemporary: code === temporaryFailure,
    }
  } catch (error) {
    return { error: describeError(signal.aborted ? signal.reason : error) }
  } finally {
    signal.removeEventListener('abort', stop)
    await stop()
  }
}

function variablesOf(job: GivenJob): Record<(typeof jobVariables)[number], string> {
  return {
    MYELIN_JOB_ID: job.id,
    MYELIN_JOB_QUEUE: job.queue,
    MYELIN_JOB_ATTEMPT: `${job.attempt}`,
    MYELIN_JOB_FENCE: `${job.fence}`,
    MYELIN_JOB_FROM: job.from,
    MYELIN_JOB_SUBMITTER: job.submitter,
    MYELIN_JOB_LABELS: JSON.stringify(job.labels ?? {}),
    ...(job.trace !== undefined && { TRACEPARENT: job.trace }),
  }
}
