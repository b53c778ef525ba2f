// myelin logs: prints the end of the agent's log, and what is added to it.

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { agentOptions, CliError, defineCommand, numberOption } from '@myelin/command'
import type { ControlStatus } from '@myelin/node'
import { connectControl } from '@myelin/node'
import { type AgentSettings, backgroundLogName, loadAgentSettings } from '../agent/agent-home.ts'
import { LogReader } from '../running/log-reader.ts'

const lookMs = 200
const answerMs = 3000

export const logs = defineCommand({
  name: 'logs',
  summary: 'Print the log of the agent.',
  details: [
    'It reads log.file and the files into which that was rotated. The background agent and services log to agent.log in their home. An agent that logs to a terminal or a pipe has no file to read.',
  ],
  options: {
    follow: { kind: 'flag', short: 'f', describes: 'Keep printing new lines until you stop it.' },
    lines: {
      kind: 'text',
      short: 'n',
      value: 'NUMBER',
      describes: 'Number of earlier lines (default 50).',
    },
    ...agentOptions,
  },
  examples: ['myelin logs', 'myelin logs --follow --lines 0'],
  run: async (context) => {
    const { options, environment, output } = context
    const count = numberOption('lines', options.lines, { min: 0, max: 1_000_000 }) ?? 50
    const settings = await loadAgentSettings({ options, environment })
    using reader = new LogReader(await logFileOf(settings, options.follow))
    // A file into which the output of `up` goes may hold anything that peers have sent.
    const print = (line: string) =>
      output.record({ line }, () => line.replace(/(?!\t)\p{Cc}/gu, ' '))
    for (const line of reader.last(count)) print(line)
    while (options.follow && !context.signal.aborted) {
      await sleep(lookMs)
      for (const line of reader.news()) print(line)
    }
    return 0
  },
})

/** A running agent knows best, because it may have been started with other settings. */
async function logFileOf(
  { home, configuration }: AgentSettings,
  mayCome: boolean,
): Promise<string> {
  const status = await statusIn(home).catch(() => undefined)
  const inHome = join(home, backgroundLogName)
  const guessed = configuration.log.file ?? (existsSync(inHome) ? inHome : undefined)
  const file = status?.version === undefined ? guessed : status.logFile
  if (file === undefined) {
    const redirected =
      status === undefined ? ', and a file into which that goes is known only while it runs' : ''
    const problem = `the agent in ${home} has no log file: it logs to the output of "myelin up" or of its program${redirected}`
    throw new CliError('CLI_INPUT', `${problem}; set log.file, or run: myelin service install`)
  }
  if (mayCome || existsSync(file) || existsSync(`${file}.1`)) return file
  throw new CliError(
    'CLI_INPUT',
    `nothing has been logged to ${file} yet; wait for it with --follow`,
  )
}

async function statusIn(home: string): Promise<ControlStatus> {
  await using control = await connectControl(home)
  return await control.call('status', {}, { signal: AbortSignal.timeout(answerMs) })
}
