// Finds the door of the running agent that a command in this folder means, for a program that attaches to it.

import { dirname } from 'node:path'
import { sleep } from '@myelin/base'
import { systemClock as clock } from '@myelin/base/system'
import { CliError } from '@myelin/command'
import {
  type AgentRequest,
  findAgentHome,
  loadAgentSettings,
  upCommand,
} from '../agent/agent-home.ts'
import { homeInFolder } from './folder-home.ts'

const pauseMs = 250

/** Throws `CLI_HOME` if there is no agent after `waitMs`, and `NODE_DAEMON_ABSENT` if it is not running then. */
export async function findDoor(
  request: AgentRequest & { readonly signal: AbortSignal },
  waitMs = 0,
): Promise<{ readonly socket: string; readonly home: string }> {
  const { doorPath, isDoorOpen, NodeError } = await import('@myelin/node')
  const { options, signal } = request
  const endMs = clock.monotonicMs() + waitMs
  for (;;) {
    const isLast = clock.monotonicMs() >= endMs
    const named = options.home === undefined ? undefined : await homeInFolder(options.home)
    const search = { ...request, options: { ...options, home: named }, isQuiet: true }
    // Which agent is meant can depend on which one runs, so each round asks again.
    const found = await findAgentHome(search).catch((error: unknown) => {
      if (isLast || !(error instanceof CliError) || error.code !== 'CLI_HOME') throw error
    })
    if (found !== undefined && (await isDoorOpen(found.home))) {
      const socket = doorPath(found.home)
      return { socket, home: dirname(socket) }
    }
    if (isLast) {
      const settings = await loadAgentSettings(search)
      const message = `the agent in ${settings.home} is not running as a service; start it with: ${upCommand(settings)}`
      throw new NodeError('NODE_DAEMON_ABSENT', message, { kind: 'recoverable' })
    }
    await sleep(clock, pauseMs, signal)
  }
}
