// Listens beside a running agent, whose daemon passes on what arrives through its door.

import { MyelinError } from '@myelin/base'
import { type Output, printable, type ShownPayload, showPayload } from '@myelin/command'
import type { ControlReceived } from '@myelin/node'
import { openDaemonControl } from '../agent/agent-control.ts'
import type { AgentSettings } from '../agent/agent-home.ts'
import type { AgentControl } from '../agent/command-calls.ts'
import { roomOnStdout } from './heard-message.ts'

/** How long one call to the daemon waits for a message. */
const waitMs = 30_000

export interface Listening<Message> {
  readonly output: Output
  readonly signal: AbortSignal
  /** Number of messages to print, or undefined to continue until the signal. */
  readonly count: number | undefined
  /** Gets the next message. The first call registers the listener. */
  next(control: AgentControl, waitMs: number): Promise<{ readonly message?: Message }>
  print(message: Message & { readonly shown: ShownPayload }): void
}

/** Returns false, without doing anything, if no daemon is running. Throws `CLI_INPUT` if the daemon ends first. */
export async function listenToDaemon<Message extends ControlReceived>(
  settings: AgentSettings,
  { output, signal, count = Number.POSITIVE_INFINITY, next, print }: Listening<Message>,
): Promise<boolean> {
  await using control = await openDaemonControl(settings).catch(absent)
  if (control === undefined) return false
  try {
    await next(control, waitMs)
    await showReady(control, settings, output)
    for (let left = count; left > 0; ) {
      const { message } = await next(control, waitMs)
      if (message === undefined) continue
      left -= 1
      print({ ...message, shown: showPayload(message.type, message.payload) })
      await roomOnStdout()
    }
  } catch (error) {
    if (!signal.aborted) throw error
  }
  return true
}

async function showReady(
  control: AgentControl,
  { home }: AgentSettings,
  output: Output,
): Promise<void> {
  const { agent, name, addresses } = await control.call('status', {})
  if (output.isJson) output.record({ event: 'ready', agent, name, home, addresses }, () => '')
  else {
    const which = output.isTerminal ? printable(name) : `the agent in ${home}`
    output.note(`listening to ${which}; Ctrl-C stops this command, not the agent`)
  }
}

function absent(error: unknown): undefined {
  if (!(error instanceof MyelinError) || error.code !== 'NODE_DAEMON_ABSENT') throw error
}
