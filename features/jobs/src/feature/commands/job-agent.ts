// How the commands reach the jobs: through the running agent, or by opening its home for a moment.

import { randomInt } from 'node:crypto'
import { setTimeout as delay } from 'node:timers/promises'
import { hasReason, MyelinError } from '@myelin/base'
import {
  type AgentCalls,
  type AgentChoice,
  agentOptions,
  type CommandHost,
  type OptionSpecs,
  printableReason,
  type RunContext,
} from '@myelin/command'
import { callRules, checkOptions, type PlaceOptions } from '../../options.ts'
import type { JobMethods } from '../protocol.ts'
import { withGivenSettings } from './given-settings.ts'

export type JobCalls = AgentCalls<JobMethods>

export interface Reaching {
  readonly host: CommandHost
  readonly options: AgentChoice & PlaceOptions
  readonly signal: AbortSignal
}

export const placeOptions = {
  at: {
    kind: 'text',
    value: 'PLACE',
    describes:
      'Agent or broker that keeps the queue (default: the setting jobs.at, or this agent).',
  },
  ...agentOptions,
} as const satisfies OptionSpecs

export const jobOperand = { describes: 'Id of the job.' } as const

/** How long a command waits for others that have opened the same home, and between its looks, in ms. */
const turnMsMax = 20_000
const lookMs = 200

/** Of commands that open one home at once, one has the jobs, and the others wait for their turn. */
export async function withJobs<Value>(
  { host, options, signal }: Reaching,
  use: (calls: JobCalls) => Promise<Value>,
): Promise<Value> {
  checkOptions('jobs', { at: options.at }, callRules)
  const choice = { ...options, callsPeer: options.at !== undefined && !options.at.includes('://') }
  return await inTurn(signal, async () => {
    await using calls = await withGivenSettings(await host.openAgent(choice), host, choice)
    return await use(calls)
  })
}

/** Repeats what has failed because another process has the file. Nothing has happened then. */
export async function inTurn<Value>(
  signal: AbortSignal,
  work: () => Promise<Value>,
): Promise<Value> {
  for (const endMs = performance.now() + turnMsMax; ; await nap(signal))
    try {
      return await work()
    } catch (error) {
      const isTaken = codeOf(error) === 'JOB_STORE' && hasReason(error, 'in_use')
      if (!isTaken || performance.now() > endMs) throw harmless(error)
    }
}

/** Undefined if the agent is not running. */
export async function runningAgent({ host, options }: Reaching): Promise<JobCalls | undefined> {
  try {
    return await withGivenSettings(await host.openDaemon(options), host, options)
  } catch (error) {
    if (codeOf(error) === 'NODE_DAEMON_ABSENT') return undefined
    throw error
  }
}

/** Whether a call has failed because the agent has stopped. */
export function isAgentGone(error: unknown): boolean {
  if (codeOf(error) === 'NODE_CONTROL') return (error as MyelinError).kind === 'recoverable'
  return codeOf(error) === 'JOB_CLOSED'
}

export function codeOf(error: unknown): string | undefined {
  return error instanceof MyelinError ? error.code : undefined
}

/** Rejects with the reason of the signal. */
export async function nap(signal: AbortSignal): Promise<void> {
  await delay(randomInt(lookMs / 2, (3 * lookMs) / 2), undefined, { signal }).catch(() => {})
  signal.throwIfAborted()
}

/** The message of such an error may be the words of a keeper or a worker. */
export function harmless(error: unknown): unknown {
  if (codeOf(error)?.startsWith('JOB_'))
    (error as Error).message = printableReason((error as Error).message)
  return error
}

/** Any name can be paused or limited, so this points out one that nothing uses. */
export async function changeQueue(
  context: Pick<RunContext<typeof placeOptions, never>, 'host' | 'options' | 'output' | 'signal'>,
  queue: string,
  change: (calls: JobCalls) => Promise<unknown>,
): Promise<void> {
  const { options, output, signal } = context
  await withJobs(context, async (calls) => {
    const { queues } = await calls.call('job-queues', { at: options.at }, signal)
    await change(calls)
    if (!queues.some((one) => one.queue === queue))
      output.note(`no jobs or workers of "${queue}" are kept here; check the name, and --at`)
  })
}
