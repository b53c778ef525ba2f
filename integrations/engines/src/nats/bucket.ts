// A key-value bucket on the servers of NATS, and reads of it that are never out of date.
//
// The leader of a stream answers reads from its own copy, also for some seconds after it was
// replaced. So with several replicas, a read first has a majority store a barrier, which looks like
// the deletion of a key that never was, and then takes only an answer from a copy that has it.

import { randomInt } from 'node:crypto'
import type { Clock } from '@myelin/base'
import type { KeyValues } from '@myelin/consensus'
import { type AskOptions, type Attempt, Failover } from '../key-values/failover.ts'
import { barriersMax, busyPatienceMs } from '../key-values/limits.ts'
import type { StoreAddress } from '../key-values/store-address.ts'
import { Trouble } from '../key-values/trouble.ts'
import { type NatsClient, NatsDialer } from './dialer.ts'
import { hasCode, natsCodes } from './faults.ts'
import { decodeMessage, type MessageAnswer, nanosPerMs, streamSubject } from './jetstream-api.ts'
import { isDeletion, NatsKeys, operationHeader } from './keys.ts'
import { LimitNotice } from './limit-notice.ts'
import { NatsServer } from './server.ts'
import { type StreamInfo, StreamSetup } from './stream-setup.ts'

/** How many values of each key a new bucket keeps for watchers: the most that NATS allows. */
const history = 64
/** How long a new bucket recognises a write that is sent again, in ms. */
const repeatMs = 600_000

export interface BucketInfo {
  readonly config: { readonly num_replicas: number; readonly max_msgs_per_subject: number }
  readonly state: {
    readonly messages: number
    readonly first_seq: number
    readonly last_seq: number
    readonly subjects?: Readonly<Record<string, number>>
  }
  readonly cluster?: {
    readonly leader?: string
    readonly replicas?: readonly { readonly active: number }[]
  }
}

export interface StoredMessage {
  readonly subject: string
  readonly revision: number
  readonly value: Uint8Array
  readonly isDeleted: boolean
  header(name: string): string | undefined
}

export interface Barrier {
  readonly subject: string
  readonly revision: number
}

interface MessageOptions {
  readonly barrier?: Barrier | undefined
  readonly signal: AbortSignal
}

export class NatsBucket implements AsyncDisposable {
  readonly failover: Failover<NatsServer>
  readonly keys: NatsKeys
  /** The name of its stream. */
  readonly stream: string
  /** What a server has last said of the bucket. */
  known: BucketInfo | undefined
  /** The filters of the folders that have turned out to hold very many keys. */
  readonly largeFolders = new Set<string>()
  readonly limit: LimitNotice
  readonly #address: StoreAddress
  readonly #setup: StreamSetup
  #barriers = randomInt(barriersMax)
  /** The barrier that is about to be written, which all reads share that begin until then. */
  #nextBarrier: Promise<Barrier> | undefined

  constructor(client: NatsClient, address: StoreAddress, clock: Clock) {
    const serverAt = (host: string): NatsServer => new NatsServer({ dialer, clock, host })
    const found = (host: string): void => {
      const { servers } = this.failover
      if (!servers.some((known) => known.host === host)) servers.push(serverAt(host))
    }
    const dialer = new NatsDialer({ client, address, clock, found })
    this.#address = address
    this.limit = new LimitNotice(clock)
    this.#setup = new StreamSetup(address, clock)
    this.failover = new Failover(
      dialer.place,
      address.hosts.map(serverAt),
      clock,
      ({ traffic }) => traffic,
    )
    this.keys = new NatsKeys(address.name)
    this.stream = `KV_${address.name}`
  }

  get isReplicated(): boolean {
    return this.known?.config.num_replicas !== 1
  }

  get warning(): KeyValues['warning'] {
    return this.limit.warnings[0] ?? this.#setup.warnings[0]
  }

  /** Asks any server, and possibly several. The bucket is made if it is missing. */
  async ask<Answer>(attempt: Attempt<NatsServer, Answer>, options?: AskOptions): Promise<Answer> {
    let isInDoubt = false
    let attempts = 0
    return await this.failover.ask(async (server, signal, progress) => {
      attempts += 1
      // Behind a single address, only a new connection leads to another server.
      if (attempts > 1 && this.#address.hosts.length === 1) this.failover.servers[0]?.doubt()
      if (this.known === undefined || isInDoubt) await this.info(server, signal)
      try {
        return await attempt(server, signal, progress)
      } catch (error) {
        isInDoubt = true
        this.limit.note(error)
        throw error
      }
    }, options)
  }

  /** With `subject`, it also says how many messages that has. */
  async info(server: NatsServer, signal: AbortSignal, subject?: string): Promise<BucketInfo> {
    const body = subject === undefined ? new Uint8Array() : { subjects_filter: subject }
    const terms = {
      name: this.stream,
      subjects: [this.keys.all],
      max_msgs_per_subject: history,
      duplicate_window: repeatMs * nanosPerMs,
      discard: 'new',
      allow_rollup_hdrs: true,
      deny_delete: true,
      allow_direct: true,
    }
    await server.session()
    const info = await this.#setup.ensure<BucketInfo & StreamInfo>(
      {
        replicatesSafely: server.replicatesSafely,
        call: (request) => server.call(request, signal),
      },
      terms,
      body,
    )
    if (info.config.num_replicas !== 1 && !server.replicatesSafely) {
      const risk = 'the replicas of a bucket can come to differ, and two agents can get one lock'
      const hint = 'upgrade the servers to 2.10.29 or later, or give the bucket one replica'
      throw new Trouble('refused', `with NATS ${server.info?.version}, ${risk}; ${hint}`)
    }
    this.known = { config: info.config, state: { ...info.state, subjects: {} } }
    return info
  }

  /** Like `info`, but only from a leader that has heard a majority lately. */
  async infoOfLeader(server: NatsServer, signal: AbortSignal): Promise<BucketInfo> {
    const info = await this.info(server, signal)
    const { leader, replicas: others = [] } = info.cluster ?? {}
    const heard = others.filter(({ active }) => active > 0 && active < busyPatienceMs * nanosPerMs)
    const hasMajority = Boolean(leader) && (heard.length + 1) * 2 > others.length + 1
    if (this.isReplicated && !hasMajority) throw new Trouble('unsure', 'the bucket has no majority')
    return info
  }

  /** The last message of a subject, after all writes that were confirmed before the call. */
  async last(subject: string, endMs = this.failover.endMs): Promise<StoredMessage | undefined> {
    if (this.known === undefined) await this.ask(async () => {}, { endMs })
    const barrier = this.isReplicated ? await this.#sharedBarrier() : undefined
    return await this.ask(
      (server, signal) => this.message(server, { last_by_subj: subject }, { barrier, signal }),
      { endMs },
    )
  }

  async message(server: NatsServer, question: object, options: MessageOptions) {
    return (await this.messages(server, [question], options))[0]
  }

  /** With a barrier, it refuses the answers of a copy that lacks that. */
  async messages(
    server: NatsServer,
    questions: readonly object[],
    { barrier, signal }: MessageOptions,
  ): Promise<readonly (StoredMessage | undefined)[]> {
    const subject = streamSubject('MSG.GET', this.stream)
    using inbox = await server.inbox(signal)
    // An answer does not say who has sent it, and two servers may answer while one of them is being
    // replaced. But a server that answers the later questions has answered the first one before.
    if (barrier) inbox.send({ subject, body: { last_by_subj: barrier.subject } }, 'barrier')
    for (const [i, body] of questions.entries()) inbox.send({ subject, body }, String(i))
    let isCurrent = barrier === undefined
    const answers = new Map<string | undefined, StoredMessage | undefined>()
    while (answers.size < questions.length || !isCurrent) {
      const message = await inbox.next()
      const found = storedOf(() => server.read(message))
      const tag = message.subject.split('.').at(-1)
      if (tag !== 'barrier') answers.set(tag, found)
      else if ((found?.revision ?? 0) >= (barrier?.revision ?? 0)) isCurrent = true
      else throw new Trouble('unsure', 'a copy of the bucket is behind')
    }
    return questions.map((_, i) => answers.get(String(i)))
  }

  /** A revision that is not before any write that was confirmed before the call. */
  async present(): Promise<{ readonly revision: number; readonly barrier?: Barrier }> {
    if (this.known === undefined || !this.isReplicated) {
      const { state } = await this.ask((server, signal) => this.info(server, signal))
      if (!this.isReplicated) return { revision: state.last_seq }
    }
    const barrier = await this.#sharedBarrier()
    return { revision: barrier.revision, barrier }
  }

  async barrier(server: NatsServer, signal: AbortSignal): Promise<Barrier> {
    this.#barriers += 1
    const subject = this.keys.barrier(this.#barriers % barriersMax)
    const request = { subject, body: new Uint8Array(), headers: { [operationHeader]: 'DEL' } }
    const { seq } = await server.call<{ readonly seq: number }>(request, signal)
    return { subject, revision: seq }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.failover.close()
    for (const server of this.failover.servers) await server[Symbol.asyncDispose]()
  }

  #sharedBarrier(): Promise<Barrier> {
    this.#nextBarrier ??= Promise.resolve().then(() => {
      this.#nextBarrier = undefined
      return this.ask((server, signal) => this.barrier(server, signal))
    })
    return this.#nextBarrier
  }
}

function storedOf(read: () => MessageAnswer): StoredMessage | undefined {
  try {
    const { subject, revision, body, header } = decodeMessage(read())
    const value = new Uint8Array(body)
    return { subject, revision, value, header, isDeleted: isDeletion(header) }
  } catch (error) {
    if (hasCode(error, natsCodes.messageMissing)) return undefined
    throw error
  }
}
