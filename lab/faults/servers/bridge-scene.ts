// What the rows of the bridges share: a bridge, and a peer that sends across it and notes what comes.

import type { Logger } from '@myelin/base'
import { type BrokerOptions, type Bus, bridgeBus } from '@myelin/bridges'
import { crossingOf } from '../../../features/bridges/src/feature/bridge-agent.ts'
import { runningBridges } from '../../../features/bridges/src/feature/running-bridges.ts'
import type { Cell } from './cell.ts'
import { login } from './troubled.ts'

export interface Bridged {
  /** What the peer `bob` has handled. */
  readonly handled: ReadonlySet<string>
  /** Resolves when the bridge has confirmed the message to the peer. */
  send(id: string): Promise<void>
}

export async function bridged(
  cell: Cell,
  url: string,
  connect: (options: BrokerOptions) => Promise<Bus>,
): Promise<Bridged> {
  const [agent, bob] = [await cell.agent('bridge'), await cell.agent('bob')]
  await agent.join(await bob.invite({ roles: ['member'] }), { roles: ['member'] })
  const handled = new Set<string>()
  bob.handle('data', ({ payload }) => {
    handled.add(Buffer.from(payload).toString())
    return payload
  })
  const logger: Logger = {
    child: () => logger,
    log: (_level, event, fields) => cell.hear(`log: ${event} ${Object.values(fields ?? {})}`),
  }
  const bus = await connect({ url, ...login, logger })
  runningBridges.set(agent.id, await bridgeBus({ bus, crossing: crossingOf(agent, []), logger }))
  const send = (id: string) =>
    bob.send(agent.id, 'data', Buffer.from(id), { delivery: 'at-least-once' })
  return { handled, send }
}
