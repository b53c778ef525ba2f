// myelin work: runs a command for each job of a queue.

import {
  agentOptions,
  commonOptions,
  type DefineCommand,
  defineCommand,
  numberOption,
  type OptionSpecs,
  StopRequest,
  usageError,
} from '@myelin/command'
import { ProcessGroups, requireProgram } from '@myelin/command/processes'
import { concurrencyMax, graceMsDefault, retryAfterMsMax, spanMsMax } from '../../limits.ts'
import { callRules, checkOptions, checkQueue } from '../../options.ts'
import type { WorkHost } from '../host.ts'
import { jobVariables } from '../names.ts'
import { CommandWorker } from './command-worker.ts'
import { placeOptions } from './job-agent.ts'
import { forTerminal } from './job-output.ts'
import { withWorkAgent } from './work-agent.ts'

const define: DefineCommand<WorkHost> = defineCommand

/** The jobs of a worker that is suspended for so long go to others, in ms. */
const leaseMs = 30_000
/** The time from a KILL to the report that the command has ended, in ms. */
const killMs = 2000

const ownOptions = {
  concurrency: { kind: 'text', value: 'N', describes: 'Run so many jobs at once (default: 1).' },
  at: {
    ...placeOptions.at,
    describes:
      'Take jobs only from this agent or broker (default: the setting jobs.at, or this agent and its peers).',
  },
  'grace-ms': { kind: 'text', value: 'MS', describes: 'Time from TERM to KILL (default: 5s).' },
  'drain-ms': {
    kind: 'text',
    value: 'MS',
    describes: 'After Ctrl-C, abort the jobs that run longer than this (default: never).',
  },
  'retry-after-ms': {
    kind: 'text',
    value: 'MS',
    describes:
      'After the exit code 75, wait so long and use no attempt (default: it is a failure).',
  },
  'end-daemons': { kind: 'flag', describes: 'Also end the daemons of a command that succeeds.' },
  'wait-for-agent': { kind: 'flag', describes: 'Never start the agent, because a service does.' },
  check: { kind: 'flag', describes: 'Only check the queue name, the options and the program.' },
} as const satisfies OptionSpecs

export const work = define({
  name: 'work',
  isService: true,
  runsAgent: true,
  summary: 'Run a command for each job of a queue.',
  details: [
    'The command gets the input of the job on its standard input. Each line of its output is a part, and all of it is the result. Another exit code than 0 fails the attempt, with the end of the standard error as its reason. A cancellation or a time limit ends the command. The processes that it has started end with it, except for those that a successful command has started as with "setsid PROGRAM >log 2>&1 &".',
    `Its environment has ${jobVariables.join(', ')}.`,
    'If the agent is not running, it runs inside this command. Ctrl-C takes no more jobs and waits for those that run; a second one aborts them.',
  ],
  options: ownOptions,
  operands: {
    queue: { describes: 'Name of the queue.' },
    command: {
      describes: 'The program and its arguments, after "--". No shell reads them.',
      repeats: true,
    },
  },
  examples: [
    'myelin work shout -- tr a-z A-Z',
    'myelin work compress --concurrency 4 --at alice -- gzip -9',
  ],
  run: async ({
    operands: { queue, command },
    options: own,
    host,
    output,
    environment,
    signal,
  }) => {
    const options = own as typeof own & Parameters<WorkHost['openAgent']>[0]
    const concurrency =
      numberOption('concurrency', own.concurrency, { min: 1, max: concurrencyMax }) ?? 1
    const graceMs =
      numberOption('grace-ms', own['grace-ms'], { min: 0, max: spanMsMax - killMs }) ??
      graceMsDefault
    const drainMs =
      numberOption('drain-ms', own['drain-ms'], { min: 0, max: spanMsMax }) ?? spanMsMax
    const retryAfterMs = numberOption('retry-after-ms', own['retry-after-ms'], {
      min: 0,
      max: retryAfterMsMax,
    })
    checkQueue(queue)
    requireProgram(command[0] ?? '', environment)
    checkOptions('jobs', { at: own.at }, callRules)
    if (own.check) return 0
    using groups = new ProcessGroups(graceMs)
    const asked = { queue, at: own.at, concurrency, graceMs: graceMs + killMs, leaseMs }
    const log = output.logStream
    const complains = (text: string) =>
      void log.write(log.isTTY === true ? forTerminal(text) : text)
    const terms = {
      asked,
      drainMs,
      retryAfterMs,
      command,
      environment,
      groups,
      endsDaemons: own['end-daemons'] === true,
      complains,
      output,
      signal,
    }
    const known = { ...ownOptions, ...agentOptions, ...commonOptions }
    const needsOwn = Object.entries<unknown>(own).some(
      ([name, value]) =>
        !(name in known) && (Array.isArray(value) ? value.length > 0 : Boolean(value)),
    )
    const waits = own['wait-for-agent']
    if (waits && needsOwn)
      throw usageError('with --wait-for-agent, give the options of the agent to "myelin up"')
    const context = { host, output, environment, signal, options, needsOwn, waits }
    await withWorkAgent(context, (calls) => new CommandWorker(calls, terms).run()).catch(
      (error: unknown) => {
        if (!(error instanceof StopRequest)) throw error
      },
    )
    return 0
  },
})
