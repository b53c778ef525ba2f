// The door of an agent that a command has made for a program, which connects to a socket and owns the agent.

import { basename, dirname } from 'node:path'
import type { Logger } from '@myelin/base'
import { type NodeAgent, openDoor } from '@myelin/node'
import { ipc, ipcAddress } from '@myelin/transport'
import { socketPath } from '@myelin/transport/socket-path'

export async function listenForOwner(
  agent: NodeAgent,
  path: string,
  logger: Logger,
): Promise<AsyncDisposable> {
  await using resources = new AsyncDisposableStack()
  const door = openDoor(agent, { logger })
  const address = ipcAddress(socketPath(dirname(path), basename(path)))
  const transport = ipc({ mode: 0o600, connectionsMax: 1, logger })
  resources.use(await transport.listen(address, (stream) => void door.serve(stream)))
  resources.use(door)
  return resources.move()
}
