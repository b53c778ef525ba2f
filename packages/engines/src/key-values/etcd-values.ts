// Keys and values in etcd, from version 3.4. Numbers of 64 bits are text in its JSON, and bytes are
// base64.

import type { Clock } from '@myelin/base'
import type { KeyChange, KeyValue, KeyValues } from '@myelin/consensus'
import { EtcdClient } from './etcd-client.ts'
import type { StoreAddress } from './store-address.ts'

interface EtcdEntry {
  readonly key: string
  readonly value?: string
  readonly mod_revision: string
}

interface EtcdAnswer {
  readonly header: { readonly revision: string }
  readonly kvs?: readonly EtcdEntry[]
  readonly succeeded?: boolean
}

interface EtcdEvents {
  readonly result?: {
    readonly canceled?: boolean
    readonly events?: readonly { readonly type?: 'DELETE'; readonly kv: EtcdEntry }[]
  }
}

export class EtcdValues implements KeyValues {
  readonly #client: EtcdClient
  readonly #prefix: string

  constructor(address: StoreAddress, clock: Clock) {
    this.#client = new EtcdClient(address, clock)
    this.#prefix = `${address.name}/`
  }

  get place(): string {
    return this.#client.place
  }

  async get(key: string): Promise<KeyValue | undefined> {
    const { kvs = [] } = await this.#call('range', { key: this.#encode(key) })
    return kvs.map((entry) => this.#entry(entry))[0]
  }

  async put(key: string, value: Uint8Array, expected?: number): Promise<number | undefined> {
    const encoded = { key: this.#encode(key), value: Buffer.from(value).toString('base64') }
    return await this.#write(encoded.key, { request_put: encoded }, expected)
  }

  async delete(key: string, expected?: number): Promise<number | undefined> {
    const encoded = this.#encode(key)
    return await this.#write(encoded, { request_delete_range: { key: encoded } }, expected)
  }

  async list(prefix: string, { withValues = false } = {}) {
    const question = { ...this.#range(prefix), keys_only: !withValues }
    const { header, kvs = [] } = await this.#call('range', question)
    return { entries: kvs.map((entry) => this.#entry(entry)), revision: Number(header.revision) }
  }

  async *changes(after: number, signal: AbortSignal): AsyncIterable<KeyChange> {
    const question = { ...this.#range(''), start_revision: String(after + 1) }
    const answers = this.#client.stream('/v3/watch', { create_request: question }, signal)
    for await (const { result } of answers as AsyncIterable<EtcdEvents>) {
      if (result === undefined || result.canceled) break
      for (const { type, kv } of result.events ?? []) {
        const { key, value, revision } = this.#entry(kv)
        yield { key, revision, value: type === 'DELETE' ? undefined : value }
      }
    }
    if (!signal.aborted) throw new Error('etcd has ended the watch')
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#client[Symbol.dispose]()
  }

  async #write(key: string, write: object, expected?: number): Promise<number | undefined> {
    const revision = { key, target: 'MOD', result: 'EQUAL', mod_revision: String(expected) }
    const compare = expected === undefined ? [] : [revision]
    const { header, succeeded } = await this.#call('txn', { compare, success: [write] })
    return succeeded ? Number(header.revision) : undefined
  }

  async #call(what: 'range' | 'txn', question: Readonly<Record<string, unknown>>) {
    return (await this.#client.call(`/v3/kv/${what}`, question)) as unknown as EtcdAnswer
  }

  #encode(key: string): string {
    return Buffer.from(this.#prefix + key).toString('base64')
  }

  /** All keys with a prefix: from it to the one whose last byte is one higher. */
  #range(prefix: string): { readonly key: string; readonly range_end: string } {
    const end = Buffer.from(this.#prefix + prefix)
    end[end.length - 1] = (end.at(-1) ?? 0) + 1
    return { key: this.#encode(prefix), range_end: end.toString('base64') }
  }

  #entry({ key, value = '', mod_revision }: EtcdEntry): KeyValue {
    return {
      key: Buffer.from(key, 'base64').toString('utf8').slice(this.#prefix.length),
      value: new Uint8Array(Buffer.from(value, 'base64')),
      revision: Number(mod_revision),
    }
  }
}
