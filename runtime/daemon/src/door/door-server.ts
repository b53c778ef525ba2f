// Admits programs to a door, each with its rights and as one of the agent's programs.

import { resolve } from 'node:path'
import type { NodeAgent } from '@myelin/agent'
import { coreOf, runnerOf } from '@myelin/agent'
import { packetPayloadBytesMax, silentLogger } from '@myelin/base'
import { AccessChecks, DoorProgram, DoorRights, doorProgramsMax, NarrowedAgent } from '@myelin/door'
import { directReadOf, doorAddress } from '@myelin/door/socket'
import type { LocalProgram } from '@myelin/fabric/local'
import { peerFault } from '@myelin/feature'
import { type ByteStream, ipc } from '@myelin/transport'
import { controlLingerMs } from '../control/limits.ts'
import { programsOf } from '../programs/agent-programs.ts'
import { membersOf } from '../programs/program-members.ts'
import type { Door, DoorOptions } from './door.ts'
import { methodFor } from './door-calls.ts'
import { Targets } from './targets.ts'

interface Admitted {
  readonly own: NarrowedAgent
  readonly program: LocalProgram
  readonly isShared: boolean
}

export function serveDoor(agent: NodeAgent, { logger = silentLogger }: DoorOptions = {}): Door {
  const local = programsOf(coreOf(agent))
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
        methodFor({ agent, sender: members, rights }, asked, connection),
    })
    return { own, program, isShared: !rights.isOwner }
  }
  const admit = (
    stream: ByteStream,
    { own, program: sender, isShared }: Admitted,
    left: () => void,
  ) => {
    const onClosed = () => {
      void sender.close()
      programs.delete(program)
      if (programs.size === 0) vacated.resolve()
      left()
    }
    if (programs.size === 0) vacated = Promise.withResolvers()
    const program = new DoorProgram(stream, {
      agent: own,
      logger,
      extensions,
      drain: coreOf(agent).fabric.drain,
      readWaiting: directReadOf(stream),
      onGreeted: () => isShared && local.programs.noteSharing(),
      identify: (id) => sender.identify(id),
      onClosed,
      isClosing: () => isClosing,
    })
    programs.add(program)
  }
  return {
    listen: async (path) => {
      // An agent with `control` listens in its home by itself, as its program may have done before.
      if (local.sockets.has(resolve(path))) return
      const transport = ipc({ mode: 0o600, connectionsMax: doorProgramsMax, logger })
      const onStream = (stream: ByteStream) =>
        admit(stream, narrowed(new DoorRights('shared')), () => {
          // A program that stands still must not keep this process alive.
          if (isClosing) setTimeout(() => stream.destroy(), controlLingerMs).unref()
        })
      resources.use(await transport.listen(doorAddress(path), onStream))
      local.sockets.add(resolve(path))
      resources.defer(() => void local.sockets.delete(resolve(path)))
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
      for (const program of programs) program.close()
    },
  }
}

function unhandled({ name }: NodeAgent, type: string): Error {
  const problem = `"${name}" is this agent itself, and no other program of it takes "${type}"`
  return peerFault(`${problem}; start that program first, or name another agent`)
}
