// Opens the queues at the address of a broker.

import { type Clock, withDeadline } from '@myelin/base'
import { BrokerKey, NatsLink, RedisLink, readBrokerAddress } from '@myelin/engines/brokers'
import { hasCode } from '../errors.ts'
import type { Broker } from './broker.ts'
import { BrokerBackend, type BrokerBackendParts } from './broker-backend.ts'
import { BrokerLink } from './broker-link.ts'
import { asJobError } from './engine-errors.ts'
import { courtesyMs } from './limits.ts'
import { NatsBroker } from './nats-broker.ts'
import { RedisBroker } from './redis-broker.ts'

export interface OpenBrokerParts extends BrokerBackendParts {
  readonly clock: Clock
  readonly keyFile: string | undefined
}

/** The broker need not answer yet. If it does, and cannot be used as it is, this throws why. */
export async function openBroker(url: string, parts: OpenBrokerParts): Promise<BrokerBackend> {
  const { clock, logger } = parts
  const address = await readBrokerAddress(url).catch(asJobError)
  const nowMs = (): number => link.clock.wallMs()
  const shared = { clock, logger, reset: (): void => link.reset() }
  const redis = address.scheme.startsWith('redis') ? new RedisLink(address, shared) : undefined
  const space = redis?.name ?? address.name
  const key = await BrokerKey.read(parts.keyFile, space, 'jobs').catch(asJobError)
  const client = redis ?? (await NatsLink.load(address, shared).catch(asJobError))
  const broker: Broker =
    client instanceof RedisLink
      ? new RedisBroker(client, space)
      : new NatsBroker(client, { space, clock, nowMs })
  const isTransferring = (): boolean => client.isTransferring
  const link: BrokerLink = new BrokerLink(broker, key, { clock, logger, isTransferring })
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
