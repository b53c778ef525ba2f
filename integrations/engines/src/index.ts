/**
 * Message brokers that keep sealed mail for swarms that outgrow one machine: NATS JetStream and
 * Redis Streams. Stores that keep what a cluster agrees on: etcd and NATS JetStream.
 *
 * ```ts
 * // Needs: the package @nats-io/transport-node
 * // Needs: a NATS server with JetStream
 * import { silentLogger } from '@myelin/base'
 * import { systemClock, systemRandom } from '@myelin/base/system'
 * import { openEngine } from '@myelin/engines'
 * import { AgentKeys } from '@myelin/identity'
 *
 * const url = 'nats://127.0.0.1:4222'
 * await using engine = await openEngine({ url, clock: systemClock, logger: silentLogger })
 * while (!engine.isOpen) await new Promise<void>((changed) => engine.watch(changed))
 * const { agent } = AgentKeys.generate(systemRandom)
 * await engine.keep(agent, 'an id of its own', new Uint8Array(100))
 *
 * const fetched = Promise.withResolvers<number>()
 * await using _fetching = engine.fetch(agent, async (sealed) => {
 *   fetched.resolve(sealed.length)
 *   return 'done'
 * })
 * console.log(await fetched.promise, 'bytes') // prints: 100 bytes
 * ```
 */
export { engineKeepers } from './engine-keepers.ts'
export { EngineError } from './errors.ts'
export { openKeyValues } from './key-values/open-key-values.ts'
export type { MailEngine } from './mail-engine.ts'
export { openEngine } from './open-engine.ts'
