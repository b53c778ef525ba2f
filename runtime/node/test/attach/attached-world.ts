// The world of the door, with a program that is attached to its host.

import { join } from 'node:path'
import type { LogFields } from '@myelin/base'
import { openDoorWorld } from '@myelin/fixtures/agents/door-world'
import { attachAgent } from '@myelin/node'

export async function openAttachedWorld() {
  const opened = new AsyncDisposableStack()
  const world = opened.use(await openDoorWorld())
  const logged: [string, LogFields | undefined][] = []
  const logger = {
    child: () => logger,
    log: (_level: string, event: string, fields?: LogFields) => void logged.push([event, fields]),
  }
  const attach = async () =>
    opened.use(await attachAgent({ socket: join(world.folder, 'door.sock'), logger }))
  const agent = await attach()
  return { ...world, agent, attach, logged, [Symbol.asyncDispose]: () => opened.disposeAsync() }
}
