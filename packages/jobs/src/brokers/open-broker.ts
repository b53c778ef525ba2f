// Opens the queues at the address of a broker.

import { type Clock, withDeadline } from '@myelin/base'
import { RedisLink, readBrokerAddress } from '@myelin/engines/brokers'
import { hasCode } from '../errors.ts'
import type { Broker, BrokerParts } from './broker.ts'
import { BrokerLink } from './broker-link.ts'
import { BrokerPlace, type BrokerPlaceParts } from './broker-place.ts'
import { asJobError } from './engine-errors.ts'
import { courtesyMs } from './limits.ts'
import { QueueKey } from './queue-key.ts'
import { RedisBroker } from './redis-broker.ts'

export interface OpenBrokerParts extends BrokerPlaceParts {
  readonly clock: Clock
  readonly keyFile: string | undefined
}

/** The broker need not answer yet. If it does, and cannot be used as it is, this throws why. */
export async function openBroker(url: string, parts: OpenBrokerParts): Promise<BrokerPlace> {
  const { clock, logger } = parts
  const address = await readBrokerAddress(url).catch(asJobError)
  const key = await QueueKey.read(parts.keyFile, address.name)
  const create = ({ reset }: BrokerParts): Broker =>
    new RedisBroker(new RedisLink(address, { clock, logger, reset }), address.name)
  const link = new BrokerLink(create, key, clock)
  const greeting = link.use(async () => {})
  try {
    await withDeadline(greeting, { clock, timeoutMs: courtesyMs, what: 'the broker' })
  } catch (error) {
    if (hasCode(error, 'JOB_INPUT', 'JOB_FORBIDDEN', 'JOB_STORE')) {
      await link.close()
      throw error
    }
  }
  return new BrokerPlace(link, parts)
}
