// The socket in the home of a running agent, for its commands and programs (mode 0600, in a folder of mode 0700).
// Calls and answers are never logged, because they contain join tokens and payloads.

import { isBuiltIn, type NodeAgent, runnerOf } from '@myelin/agent'
import type { Logger } from '@myelin/base'
import { systemClock } from '@myelin/base/system'
import { doorKey, doorPath } from '@myelin/door/socket'
import { NodeError } from '@myelin/feature'
import { TransportError } from '@myelin/transport'
import type { ControlParts } from '../control/control-parts.ts'
import { loadMethods } from '../control/method-table.ts'
import { NetworkEvents } from '../control/network-events.ts'
import type { Door } from './door.ts'
import { serveDoor } from './door-server.ts'

export interface ServeHomeOptions extends Partial<Omit<ControlParts, 'agent' | 'events'>> {
  readonly home: string
  readonly logger?: Logger
}

/** Throws `NODE_DAEMON_RUNS` if another agent serves this home. */
export async function serveHome(agent: NodeAgent, options: ServeHomeOptions): Promise<Door> {
  const { logger, clock = systemClock, ...parts } = options
  const { features } = runnerOf(agent)
  // A name that is taken should fail the start, and not the first command.
  if (!features.every(isBuiltIn)) await loadMethods(features)
  await using opened = new AsyncDisposableStack()
  const events = opened.use(new NetworkEvents(agent, clock))
  const commands = { ...parts, agent, clock, events }
  const door = opened.use(serveDoor(agent, { ...(logger && { logger }), commands }))
  try {
    doorKey(parts.home)
  } catch {
    // Programs need no key, so a full disk must not keep them out. A command tries again, and reports it.
  }
  await door.listen(doorPath(parts.home)).catch((cause: unknown) => {
    const isTaken = cause instanceof TransportError && cause.code === 'TRANSPORT_IN_USE'
    throw isTaken ? daemonRuns(parts.home, cause) : cause
  })
  const resources = opened.move()
  return { ...door, [Symbol.asyncDispose]: () => resources.disposeAsync() }
}

export function daemonRuns(home: string, cause?: unknown): NodeError {
  const message = `the agent in ${home} is running already; stop it first, use another home, or attach a program to it with attachAgent`
  return new NodeError('NODE_DAEMON_RUNS', message, { cause, kind: 'usage' })
}
