/**
 * Message brokers that keep sealed mail for swarms that outgrow one machine: NATS JetStream and
 * Redis Streams. Stores that keep what a cluster agrees on: etcd and NATS JetStream.
 *
 * ```ts
 * import { silentLogger } from 'myelin/base'
 * import { systemClock } from 'myelin/base/system'
 * import { openEngine } from 'myelin/engines'
 *
 * async function count(agent: import('myelin/identity').AgentId): Promise<void> {
 *   const url = 'nats://127.0.0.1:4222'
 *   await using engine = await openEngine({ url, clock: systemClock, logger: silentLogger })
 *   let parcels = 0
 *   await using _fetching = engine.fetch(agent, async (sealed) => {
 *     parcels += 1
 *     console.log(parcels, sealed.length)
 *     return 'done'
 *   })
 * }
 * console.log(count.name)
 * ```
 */
export { engineKeepers } from './engine-keepers.ts'
export { EngineError, type EngineErrorCode } from './errors.ts'
export { type KeyValuesOptions, openKeyValues } from './key-values/open-key-values.ts'
export type { MailEngine, Taking } from './mail-engine.ts'
export { type NatsOptions, nats } from './nats.ts'
export { openEngine } from './open-engine.ts'
export { redis } from './redis.ts'
export type { RedisOptions } from './redis-connection.ts'
