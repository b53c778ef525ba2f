// The door of an agent: a Unix socket in its home (on Windows a pipe) for programs in any language
// that send and receive messages through it, and for commands.

import type { NodeAgent } from '@myelin/agent'
import type { Door, DoorOptions } from './door.ts'

export type { Door, DoorOptions }

/** The code behind the door is loaded at its first use, so an agent without a door does not load it. */
export function openDoor(agent: NodeAgent, options: DoorOptions = {}): Door {
  let door: Door | undefined
  let loading: Promise<Door> | undefined
  let isClosing = false
  const load = () => {
    loading ??= import('./door-server.ts').then(({ serveDoor }) => {
      door = serveDoor(agent, options)
      if (isClosing) door.closing()
      return door
    })
    return loading
  }
  return {
    listen: async (path) => await (door ?? (await load())).listen(path),
    serve: async (stream, only) => await (door ?? (await load())).serve(stream, only),
    vacated: () => door?.vacated(),
    closing: () => {
      isClosing = true
      door?.closing()
    },
    [Symbol.asyncDispose]: async () => await (door ?? (await loading))?.[Symbol.asyncDispose](),
  }
}
