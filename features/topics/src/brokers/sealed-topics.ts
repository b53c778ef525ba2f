// Retained topics in NATS or Redis. Each entry is signed by its publisher, and sealed with the key that
// all agents of the broker share:
//
//   version(1) ‖ public key(32) ‖ signature(64) ‖ nonce(16) ‖ publication

import {
  type Clock,
  concatBytes,
  hexDecode,
  type Logger,
  Mutex,
  type Random,
  withDeadline,
} from '@myelin/base'
import { BrokerKey, NatsLink, RedisLink, readBrokerAddress } from '@myelin/engines/brokers'
import type { FeatureHome } from '@myelin/feature'
import { agentIdOf, statementBytes, verifyStatement } from '@myelin/identity'
import type { ReaderGap } from '@myelin/mail'
import { topicError } from '../errors.ts'
import { listingMs } from '../limits.ts'
import { type Contents, type LogEntry, type LogReader, patternsOver } from '../log.ts'
import type { Retention } from '../retained-list.ts'
import type { Broker, ReadStream, SealedEntry } from './broker.ts'
import { NatsBroker } from './nats-broker.ts'
import { RedisBroker } from './redis-broker.ts'

export interface SealedTopicsParts {
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  readonly keys: FeatureHome['keys']
}

const version = 1
const purpose = 'retained publication'
const [signatureAt, nonceAt, bodyAt] = [33, 97, 113]
/** What sealing and the broker add to an entry, at most. */
const overheadBytes = 256

export class SealedTopics {
  readonly broker: Broker
  readonly #parts: SealedTopicsParts
  readonly #key: BrokerKey
  /** Keeps the order of publications, although a provider may sign them in any. */
  readonly #signing = new Mutex()
  readonly #prepared = new WeakMap<Retention, Promise<string>>()

  private constructor(broker: Broker, key: BrokerKey, parts: SealedTopicsParts) {
    this.broker = broker
    this.#key = key
    this.#parts = parts
  }

  /** The broker need not answer yet. */
  static async open(url: string, keyFile: string | undefined, parts: SealedTopicsParts) {
    const address = await readBrokerAddress(url)
    const shared = { clock: parts.clock, logger: parts.logger, reset: () => {} }
    const isRedis = address.scheme.startsWith('redis')
    const redis = isRedis ? new RedisLink(address, { ...shared, use: 'topics' }) : undefined
    const space = redis?.name ?? address.name
    const key = await BrokerKey.read(keyFile, space, 'topics')
    const broker = redis
      ? new RedisBroker(redis, space)
      : new NatsBroker(await NatsLink.load(address, shared), space)
    return new SealedTopics(broker, key, parts)
  }

  /** Gives the stream of a topic its limits, once. Resolves with its name. */
  prepare(retention: Retention): Promise<string> {
    const known = this.#prepared.get(retention)
    if (known !== undefined) return known
    const stream = this.#key.nameOf(retention.topic)
    const preparing = this.broker.retain(stream, retention).then(() => stream)
    this.#prepared.set(retention, preparing)
    preparing.catch(() => this.#prepared.delete(retention))
    return preparing
  }

  async append(retention: Retention, body: Uint8Array): Promise<number> {
    const { keys, random } = this.#parts
    if (body.length + overheadBytes > retention.bytesMax)
      throw topicError('TOPIC_INPUT', 'the publication is too large for its topic; raise bytesMax')
    const preparing = this.prepare(retention)
    const { stored } = await this.#signing.run(async () => {
      const stream = await preparing
      const signed = concatBytes(random.fill(new Uint8Array(bodyAt - nonceAt)), body)
      const signature = await keys.sign(statementBytes(purpose, statementOf(stream, signed)))
      const plain = concatBytes(Uint8Array.of(version), keys.publicKey, signature, signed)
      return { stored: this.broker.append(stream, retention, this.#key.seal(stream, plain)) }
    })
    return await stored
  }

  /** Resolves with undefined if the broker lacks the topic, or does not answer in time. */
  contents({ topic }: Retention): Promise<Contents | undefined> {
    const limit = { clock: this.#parts.clock, timeoutMs: listingMs, what: 'the broker' }
    return withDeadline(this.broker.contents(this.#key.nameOf(topic)), limit).catch(() => undefined)
  }

  async delete({ topic }: Retention): Promise<void> {
    await this.broker.delete(this.#key.nameOf(topic))
  }

  /** Reads the stream of the topic, or else of the longest prefix that includes it. */
  reader(topic: string): LogReader {
    const streams = patternsOver(topic).map((pattern): [string, ReadStream] => {
      const stream = this.#key.nameOf(pattern)
      return [stream, this.broker.reader(stream)]
    })
    let found: (typeof streams)[number] | undefined
    const read: LogReader['read'] = async (start, mayWait, signal) => {
      for (const [stream, readStream] of found ? [found, ...streams] : streams) {
        const page = await readStream(start, mayWait, signal)
        if (page === undefined) continue
        found = [stream, readStream]
        const items = page.items.map((item) => ('sealed' in item ? this.#open(stream, item) : item))
        return { ...page, items }
      }
      const message = `"${topic}" is not retained in ${this.broker.title} under this key; let a publisher call topics.retain, and give all agents the same topics.keyFile`
      throw topicError('TOPIC_UNKNOWN', message)
    }
    return { read }
  }

  #open(stream: string, { cursor, timeMs, sealed }: SealedEntry): LogEntry | ReaderGap {
    const plain = this.#key.open(stream, sealed)
    if (plain?.[0] !== version || plain.length < bodyAt) return { reason: 'unreadable', count: 1 }
    const [publicKey, signature] = [
      plain.slice(1, signatureAt),
      plain.subarray(signatureAt, nonceAt),
    ]
    const statement = statementOf(stream, plain.subarray(nonceAt))
    return verifyStatement(publicKey, { purpose, statement }, signature)
      ? { cursor, timeMs, from: agentIdOf(publicKey), body: plain.subarray(bodyAt) }
      : { reason: 'unreadable', count: 1 }
  }
}

/** The name of the stream keeps an entry from being moved to another broker. */
function statementOf(stream: string, signed: Uint8Array): Uint8Array {
  return concatBytes(hexDecode(stream) as Uint8Array, signed)
}
