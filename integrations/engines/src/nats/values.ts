// Keys and values in a key-value bucket of NATS JetStream, from version 2.9.

import type { Clock } from '@myelin/base'
import type { GuardedWrite, KeyChange, KeyValue, KeyValues } from '@myelin/consensus'
import { loadClient } from '../errors.ts'
import type { StoreAddress } from '../key-values/store-address.ts'
import { checkKey, isRevision } from '../key-values/trouble.ts'
import { NatsBucket } from './bucket.ts'
import { listNats } from './list.ts'
import { watchNats } from './watch.ts'
import { type NatsWrite, writeNats } from './write.ts'

/** Throws `ENGINE_PACKAGE` if the client is missing. It connects with the first question. */
export async function natsValues(address: StoreAddress, clock: Clock): Promise<KeyValues> {
  const client = await loadClient('nats')
  return new NatsValues(new NatsBucket(client, address, clock))
}

class NatsValues implements KeyValues {
  readonly #bucket: NatsBucket

  constructor(bucket: NatsBucket) {
    this.#bucket = bucket
  }

  get place(): string {
    return this.#bucket.failover.place
  }

  get warning(): KeyValues['warning'] {
    return this.#bucket.warning
  }

  async get(key: string): Promise<KeyValue | undefined> {
    const found = await this.#bucket.last(this.#bucket.keys.encode(key))
    if (found === undefined || found.isDeleted) return undefined
    return { key, value: found.value, revision: found.revision }
  }

  async put(key: string, value: Uint8Array, expected?: number): Promise<number | undefined> {
    // It may be sent again, when the caller has changed its bytes.
    return await this.#write(key, new Uint8Array(value), expected)
  }

  async delete(key: string, expected?: number): Promise<number | undefined> {
    return await this.#write(key, undefined, expected)
  }

  async writeGuarded({ key, value, expected, guard }: GuardedWrite): Promise<number | undefined> {
    const other = { subject: this.#bucket.keys.encode(guard.key), revision: guard.revision }
    return await this.#write(key, value && new Uint8Array(value), expected, other)
  }

  async list(prefix: string, { withValues = false } = {}) {
    checkKey(prefix)
    return await listNats(this.#bucket, prefix, withValues)
  }

  changes(after: number, signal: AbortSignal): AsyncIterable<KeyChange> {
    return watchNats(this.#bucket, after, signal)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#bucket[Symbol.asyncDispose]()
  }

  async #write(
    key: string,
    value: Uint8Array | undefined,
    expected: number | undefined,
    guard?: NatsWrite['guard'],
  ) {
    const subject = this.#bucket.keys.encode(key)
    if (expected !== undefined && !isRevision(expected)) return undefined
    return await writeNats(this.#bucket, { subject, value, expected, guard })
  }
}
