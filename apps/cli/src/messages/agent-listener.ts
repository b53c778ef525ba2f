// Prints messages for `listen` and `subscribe`. They come from the running agent, or from an agent
// that runs only for the command.

import type { CommandContext } from '@myelin/command'
import { numberOption } from '@myelin/command'
import type { ControlReceived, NodeAgent } from '@myelin/node'
import {
  type DaemonOptionValues,
  isConfigured,
  runDaemon,
  settingFlags,
} from '../agent/agent-daemon.ts'
import { type AgentRequest, loadAgentSettings, withOwnMesh } from '../agent/agent-home.ts'
import { type Listening, listenToDaemon } from './attached-listener.ts'

const countMax = 999_999_999_999

interface ListenerOptions extends DaemonOptionValues {
  readonly count: string | undefined
}

interface ListenerContext extends CommandContext {
  readonly options: AgentRequest['options'] & ListenerOptions
}

/** Counts how many more messages are wanted. */
export interface Wanted {
  /** Returns false if there have been enough messages. */
  take(): boolean
  /** True after the last wanted message. */
  readonly isMet: boolean
  /** Ends the command. */
  end(): void
}

interface Listener<Message> extends Pick<Listening<Message>, 'next' | 'print'> {
  /** Sets up what the agent does with messages if no daemon is running. */
  readonly prepare: (agent: NodeAgent, wanted: Wanted) => void
}

/** Resolves after `--count` messages, or at the signal. */
export async function runListener<Message extends ControlReceived>(
  { options, environment, output, signal }: ListenerContext,
  { next, print, prepare }: Listener<Message>,
): Promise<void> {
  const count = numberOption('count', options.count, { min: 1, max: countMax })
  const flags = settingFlags(options, output.isJson)
  const settings = await loadAgentSettings({ options, environment, flags })
  const listening = { output, signal, count, next, print }
  if (!isConfigured(options) && (await listenToDaemon(settings, listening))) return
  if (output.isTerminal && !output.isJson)
    output.note('The agent is not running, so this command starts it. Ctrl-C stops it again.')
  const enough = new AbortController()
  let left = count ?? Number.POSITIVE_INFINITY
  const wanted: Wanted = {
    take: () => {
      left -= 1
      return left >= 0
    },
    get isMet() {
      return left <= 0
    },
    end: () => enough.abort(),
  }
  await runDaemon(await withOwnMesh(settings), {
    output,
    environment,
    signal: AbortSignal.any([signal, enough.signal]),
    logs: process.stderr,
    prepare: (agent) => prepare(agent, wanted),
  })
}
