/** Connections to Redis and NATS for those who keep their own data there, as the queues of jobs do. */

export type { Subscription } from '../broker-link.ts'
export { readBrokerAddress } from '../key-values/store-address.ts'
export { type NatsClient, NatsDialer } from '../nats/dialer.ts'
export { hadNoResponder, natsCodes } from '../nats/faults.ts'
export {
  consumerSubject,
  decodeMessage,
  deliveryOf,
  type MessageAnswer,
  nanosPerMs,
  type StreamMessage,
  streamSubject,
} from '../nats/jetstream-api.ts'
export { NatsLink, type NatsMessage, type NatsRequest } from '../nats/link.ts'
export { importClient } from '../optional-packages.ts'
export { BrokerKey } from './broker-key.ts'
export { RedisLink } from './redis-link.ts'
