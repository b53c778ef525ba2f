// Opens the queues at the address of a broker.

import { type Clock, withDeadline } from '@myelin/base'
import { NatsLink, RedisLink, readBrokerAddress } from '@myelin/engines/brokers'
import { hasCode } from '../errors.ts'
import type { Broker, BrokerParts } from './broker.ts'
import { BrokerBackend, type BrokerBackendParts } from './broker-backend.ts'
import { BrokerLink } from './broker-link.ts'
import { asJobError } from './engine-errors.ts'
import { courtesyMs } from './limits.ts'
import { NatsBroker } from './nats-broker.ts'
import { QueueKey } from './queue-key.ts'
import { RedisBroker } from './redis-broker.ts'

export interface OpenBrokerParts extends BrokerBackendParts {
  readonly clock: Clock
  readonly keyFile: string | undefined
}

/** The broker need not answer yet. If it does, and cannot be used as it is, this throws why. */
export async function openBroker(url: string, parts: OpenBrokerParts): Promise<BrokerBackend> {
  const { clock, logger } = parts
  const address = await readBrokerAddress(url).catch(asJobError)
  const isRedis = address.scheme.startsWith('redis')
  // For Redis, a number names a database.
  const space = isRedis && /^\d+$/.test(address.name) ? 'myelin' : address.name
  const key = await QueueKey.read(parts.keyFile, space)
  const create = async ({ reset, nowMs }: BrokerParts): Promise<Broker> => {
    const shared = { clock, logger, reset }
    if (isRedis) return new RedisBroker(new RedisLink(address, shared), space)
    const nats = await NatsLink.load(address, shared).catch(asJobError)
    return new NatsBroker(nats, { space, clock, nowMs })
  }
  const broker = await create({ reset: () => link.reset(), nowMs: () => link.clock.wallMs() })
  const link: BrokerLink = new BrokerLink(broker, key, clock, logger)
  const greeting = link.use(async () => {})
  try {
    await withDeadline(greeting, { clock, timeoutMs: courtesyMs, what: 'the broker' })
  } catch (error) {
    if (hasCode(error, 'JOB_INPUT', 'JOB_FORBIDDEN', 'JOB_STORE')) {
      await link.close()
      throw error
    }
  }
  return new BrokerBackend(link, parts)
}
