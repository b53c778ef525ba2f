// Connects an agent with a broker. The addresses are the same for all brokers, here written as for
// MQTT; NATS has dots instead of slashes:
//
//   myelin/to/PEER/TYPE      a message for a peer; with an address for answers, it is a request
//   myelin/from/PEER/TYPE    a message or request of a peer
//   myelin/publish/TOPIC     a publication for peers
//   myelin/topic/TOPIC       a publication of a peer

import type { Clock, Logger } from '@myelin/base'
import { systemClock } from '@myelin/base/system'
import type { HealthLine } from '@myelin/feature'
import type { Bus, BusMessage } from './bus.ts'
import { BusIntake } from './bus-intake.ts'
import type { Arrival, Crossing } from './crossing.ts'

export interface BusBridgeOptions {
  readonly bus: Bus
  readonly crossing: Crossing
  readonly logger: Logger
  readonly clock?: Clock | undefined
  /** The first part of all addresses; `myelin` by default. */
  readonly prefix?: string | undefined
  /** Topics of peers that are passed on to the broker. */
  readonly topics?: readonly string[] | undefined
}

/** Resolves when messages cross in both directions. Disposing it closes the connection, too. */
export async function bridgeBus(
  options: BusBridgeOptions,
): Promise<AsyncDisposable & { health(): readonly HealthLine[] }> {
  const { bus, crossing, logger, prefix = 'myelin', topics = [] } = options
  await using open = new AsyncDisposableStack()
  const intake = open.use(
    new BusIntake(crossing, options.clock ?? systemClock, logger, bus.separator),
  )
  open.use(bus)
  const take = (message: BusMessage) => {
    const taking = intake.take(message)
    // A bus without acknowledgements need not look at the promise.
    taking.catch(() => {})
    return taking
  }
  open.use(
    crossing.receive(async ({ from, agent, type, payload, isRequest }: Arrival) => {
      const path = [prefix, 'from', from, type]
      if (isRequest) return await bus.request(path, payload, agent)
      await bus.publish(path, payload, agent)
      return undefined
    }),
  )
  for (const topic of topics)
    open.use(
      crossing.subscribe(topic, (name, payload, { agent }) =>
        bus.publish([prefix, 'topic', ...name.split('/')], payload, agent),
      ),
    )
  // Both at once, because a resumed session has messages for both.
  await Promise.all(['to', 'publish'].map((word) => bus.listen([prefix, word], take)))
  const opened = open.move()
  return {
    health: () => [...(bus.health?.() ?? []), ...intake.health()],
    [Symbol.asyncDispose]: () => opened.disposeAsync(),
  }
}
