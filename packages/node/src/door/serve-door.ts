// The door of an agent: a Unix socket in its home (on Windows a pipe) for programs in any language
// that send and receive messages through it. Operators use the control socket beside it.

import { type Logger, packetPayloadBytesMax, silentLogger } from '@myelin/base'
import {
  type DoorLimits,
  DoorProgram,
  DoorRights,
  directReadOf,
  doorAddress,
  doorProgramsMax,
  NarrowedAgent,
  SharedTypes,
} from '@myelin/door'
import { type ByteStream, ipc } from '@myelin/transport'
import type { NodeAgent } from '../agent/node-agent.ts'
import type { AgentCore } from '../core.ts'
import { runnerOf } from '../features/agent-features.ts'
import { methodFor } from './door-calls.ts'
import { Targets } from './targets.ts'

export interface DoorOptions {
  readonly logger?: Logger
}

export interface Door extends AsyncDisposable {
  /** Listens on a socket. Programs there share the agent. */
  listen(path: string): Promise<void>
  /** Serves one program, which owns the agent unless `only` says less. Resolves when it has gone. */
  serve(stream: ByteStream, only?: DoorLimits): Promise<void>
  /** Undefined if no program is there. Otherwise it resolves when the last one has gone. */
  vacated(): Promise<void> | undefined
  /** Says that the agent is closing. Channels then end with the connection, and not as if they were complete. */
  closing(): void
}

export function openDoor(agent: NodeAgent, { logger = silentLogger }: DoorOptions = {}): Door {
  const shared = new SharedTypes(agent)
  const programs = new Set<DoorProgram>()
  const resources = new AsyncDisposableStack()
  let vacated = Promise.withResolvers<void>()
  let isClosing = false
  // An owner who has lowered the limit for messages does not want larger ones in pieces.
  const { messageBytesMax } = (agent as unknown as AgentCore).configuration.limits
  const extensions = messageBytesMax < packetPayloadBytesMax ? [] : ['pieces']
  const narrowed = (rights: DoorRights) =>
    new NarrowedAgent({
      agent,
      shared,
      rights,
      targets: new Targets(agent),
      runner: runnerOf(agent),
      isLegacy: (peer) => (agent as unknown as AgentCore).contacts.isLegacy(peer),
      method: (asked, connection) => methodFor({ agent, rights }, asked, connection),
    })
  const admit = (stream: ByteStream, own: NarrowedAgent, left: () => void) => {
    const onClosed = () => {
      programs.delete(program)
      if (programs.size === 0) vacated.resolve()
      left()
    }
    if (programs.size === 0) vacated = Promise.withResolvers()
    const program = new DoorProgram(stream, {
      agent: own,
      logger,
      extensions,
      readWaiting: directReadOf(stream),
      onClosed,
      isClosing: () => isClosing,
    })
    programs.add(program)
  }
  return {
    listen: async (path) => {
      const transport = ipc({ mode: 0o600, connectionsMax: doorProgramsMax, logger })
      const onStream = (stream: ByteStream) =>
        admit(stream, narrowed(new DoorRights('shared')), () => {})
      resources.use(await transport.listen(doorAddress(path), onStream))
    },
    serve: (stream, only = {}) =>
      new Promise((left) => {
        const own = narrowed(new DoorRights('owner'))
        own.narrow(only)
        admit(stream, own, left)
      }),
    vacated: () => (programs.size === 0 ? undefined : vacated.promise),
    closing: () => {
      isClosing = true
    },
    [Symbol.asyncDispose]: async () => {
      await resources.disposeAsync()
      for (const program of programs) program.close()
    },
  }
}
