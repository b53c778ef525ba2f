// Admits programs to a door, each with its rights and as one of the agent's programs.

import type { NodeAgent } from '@myelin/agent'
import { coreOf, runnerOf } from '@myelin/agent'
import { packetPayloadBytesMax, silentLogger, utf8Encode } from '@myelin/base'
import { equalConstantTime } from '@myelin/crypto'
import {
  AccessChecks,
  DoorProgram,
  DoorRights,
  doorProgramsMax,
  misuse,
  NarrowedAgent,
} from '@myelin/door'
import { directReadOf, doorAddress, doorKey } from '@myelin/door/socket'
import type { LocalProgram } from '@myelin/fabric/local'
import { peerFault } from '@myelin/feature'
import { type ByteStream, ipc } from '@myelin/transport'
import { controlLingerMs } from '../control/limits.ts'
import { Targets } from '../control/program-targets.ts'
import { programsOf } from '../programs/agent-programs.ts'
import { membersOf } from '../programs/program-members.ts'
import { commandMethod } from './command-calls.ts'
import type { Door, DoorOptions } from './door.ts'
import { programMethod } from './door-calls.ts'

interface Admitted {
  readonly own: NarrowedAgent
  readonly program: LocalProgram
  readonly rights: DoorRights
}

export function serveDoor(agent: NodeAgent, options: DoorOptions = {}): Door {
  const { logger = silentLogger, commands } = options
  const local = programsOf(coreOf(agent))
  const connections = new Set<DoorProgram>()
  const programs = new Set<DoorProgram>()
  const resources = new AsyncDisposableStack()
  let vacated = Promise.withResolvers<void>()
  let isClosing = false
  // An owner who has lowered the limit for messages does not want larger ones in pieces.
  const { messageBytesMax } = coreOf(agent).configuration.limits
  const extensions = messageBytesMax < packetPayloadBytesMax ? [] : ['pieces']
  if (agent.mesh !== undefined) extensions.push('mesh')
  const narrowed = (rights: DoorRights): Admitted => {
    const targets = new Targets(agent)
    const checks = new AccessChecks({ agent, rights, targets })
    const program = local.programs.add({
      accepts: (topic, type) =>
        rights.allowsPeer(agent.id) && checks.allowsPublication(topic, type),
      unhandled: (type) => unhandled(agent, type),
    })
    const members = membersOf(coreOf(agent), program)
    const own = new NarrowedAgent({
      agent: members,
      shared: {
        add: (type, handler) => local.shared.add(type, { ...handler, program: program.origin }),
      },
      rights,
      targets,
      runner: runnerOf(agent),
      method: (asked, connection) =>
        commands !== undefined && rights.isCommand
          ? commandMethod(asked, { ...commands, rights, connection })
          : programMethod(asked, { agent, sender: members, rights, connection }),
    })
    return { own, program, rights }
  }
  const admit = (
    stream: ByteStream,
    { own, program: sender, rights }: Admitted,
    left: () => void,
  ) => {
    const isShared = !rights.isOwner
    const forget = (): void => {
      programs.delete(program)
      if (programs.size === 0) vacated.resolve()
    }
    const onClosed = (): void => {
      void sender.close()
      connections.delete(program)
      forget()
      left()
    }
    const admitCommand = (key: string): void => {
      const own = commands && utf8Encode(doorKey(commands.home))
      if (own === undefined || !equalConstantTime(utf8Encode(key), own))
        throw misuse('this is not the key of the home', { reason: 'wrong_key' })
      rights.admitCommand()
      forget()
    }
    if (programs.size === 0) vacated = Promise.withResolvers()
    const program = new DoorProgram(stream, {
      agent: own,
      logger,
      extensions,
      drain: coreOf(agent).fabric.drain,
      readWaiting: directReadOf(stream),
      admitCommand,
      onGreeted: () => isShared && !rights.isCommand && local.programs.noteSharing(),
      identify: (id) => sender.identify(id),
      onClosed,
      isClosing: () => isClosing,
    })
    connections.add(program)
    programs.add(program)
  }
  return {
    listen: async (path) => {
      const transport = ipc({ mode: 0o600, connectionsMax: doorProgramsMax, logger })
      const onStream = (stream: ByteStream) =>
        admit(stream, narrowed(new DoorRights('shared')), () => {
          // A program that stands still must not keep this process alive.
          if (isClosing) setTimeout(() => stream.destroy(), controlLingerMs).unref()
        })
      resources.use(await transport.listen(doorAddress(path), onStream))
    },
    serve: (stream, only = {}) =>
      new Promise((left) => {
        const admitted = narrowed(new DoorRights('owner'))
        admitted.own.narrow(only)
        admit(stream, admitted, left)
      }),
    vacated: () => (programs.size === 0 ? undefined : vacated.promise),
    closing: () => {
      isClosing = true
    },
    [Symbol.asyncDispose]: async () => {
      await resources.disposeAsync()
      for (const program of connections) program.close()
    },
  }
}

function unhandled({ name }: NodeAgent, type: string): Error {
  const problem = `"${name}" is this agent itself, and no other program of it takes "${type}"`
  return peerFault(`${problem}; start that program first, or name another agent`)
}
