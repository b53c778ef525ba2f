// The records of jobs in Redis. Each change is one script, so an agent that is killed leaves nothing half done.

import type { RedisLink } from '@myelin/engines/brokers'
import type { JobFilter } from '../backend.ts'
import { hasCode } from '../errors.ts'
import { tallyOf } from '../keeper/queue-tallies.ts'
import {
  type Broker,
  type Change,
  type Counts,
  commonSource,
  type Feed,
  type FeedOwner,
  type Greeting,
  type Listening,
  type RegistrationState,
  type RegistryState,
  type Stored,
} from './broker.ts'
import { asJobError, listeningTo } from './engine-errors.ts'
import { limitFlag, pauseFlag } from './flags.ts'
import { dueMax, pickMs } from './limits.ts'
import { scripts, seqDigits } from './redis-scripts.ts'

type Word = string | number | Uint8Array
type Row = readonly [name: Buffer, revision: Buffer, sealed: Buffer, extension: Buffer]

export class RedisBroker implements Broker {
  readonly title: string
  readonly #link: RedisLink
  readonly #prefix: string

  constructor(link: RedisLink, space: string) {
    this.title = link.title
    this.#link = link
    this.#prefix = `${link.keyPrefix(space)}:jobs:`
  }

  get warnings(): Broker['warnings'] {
    return this.#link.warnings
  }

  async greet(mark: string): Promise<Greeting> {
    const key = `${this.#prefix}key`
    const known = await this.#send<Buffer | null>('GET', key)
    if (known === null) await this.#send('SET', key, mark, 'NX')
    const storeId = await this.#link.storeId(`${this.#prefix}store`).catch(asJobError)
    const { rollbacks } = this.#link
    const stored = known ?? (await this.#send<Buffer | null>('GET', key))
    return { mark: stored?.toString(), storeId, rollbacks }
  }

  async time(): Promise<number> {
    const [seconds, micros] = await this.#send<Buffer[]>('TIME')
    return Number(seconds) * 1000 + Number(micros) / 1000
  }

  get(name: string): Promise<Stored | undefined> {
    return this.#stored('job', name)
  }

  register(name: string): Promise<Stored | undefined> {
    return this.#stored('register', name)
  }

  async swapRegister(
    name: string,
    revision: number,
    sealed: Uint8Array | undefined,
  ): Promise<boolean> {
    return (
      (await this.#confirmed(() =>
        this.#run<number>('swapRegister', name, revision, sealed ?? ''),
      )) === 1
    )
  }

  async #stored(kind: 'job' | 'register', name: string): Promise<Stored | undefined> {
    const words = ['HMGET', `${this.#prefix}${kind}:${name}`, 'revision', 'sealed', 'extension']
    const [revision, sealed, extension] = await this.#confirmed(() =>
      this.#send<(Buffer | null)[]>(...words),
    )
    return sealed
      ? { name, revision: Number(revision), sealed, extension: extension ?? undefined }
      : undefined
  }

  async commit(change: Change): Promise<number | undefined> {
    const { name, revision, sealed, drops, values, revokes = '', extension = '' } = change
    const { queue, state, seq, priority, lane, registration = '', dueMs = '' } = change.filing
    const filing = [
      queue,
      state,
      rankOf(seq),
      0 - priority,
      `${commonSource}.${lane}`,
      registration,
      dueMs,
    ]
    const taker = change.offer === undefined ? '' : change.offer.hasRoom ? 'idle' : 'full'
    const offer = [taker, pauseFlag(queue), limitFlag(queue)]
    const rest = [revokes, drops.length, extension, ...offer, ...drops, ...[...values].flat()]
    const words = [name, revision, sealed, ...filing, ...rest]
    return (await this.#confirmed(() => this.#run<number>('commit', ...words))) || undefined
  }

  async values(name: string, _: string, keys: readonly string[]): Promise<(Buffer | undefined)[]> {
    const key = `${this.#prefix}values:${name}`
    const reading = this.#link.download<(Buffer | null)[]>(['HMGET', key, ...keys])
    return (await reading.catch(asJobError)).map((one) => one ?? undefined)
  }

  async remove({ name, revision }: Stored): Promise<boolean> {
    return (await this.#confirmed(() => this.#run<number>('remove', name, revision))) === 1
  }

  feed({ queue, registration, woken, offered }: FeedOwner): Feed {
    const listening = this.#listen(`waiting:${queue}`, (message) => {
      const [kind, which] = String(message).split(' ')
      if (kind === 'worker') woken(which === registration ? 'chosen' : 'other')
      else woken(Number(which) || 'all')
    })
    const offers = this.#listen(`offer:${registration}`, (message) => offered(offerOf(message)))
    return {
      get ready() {
        return Promise.all([listening.ready, offers.ready]).then(() => {})
      },
      pick: async ({ count, lanes, excluded, pauseFlag: flag }) => {
        const words = [queue, count, lanes, excluded.join(), pickMs, flag, registration]
        const [rows, hasMore] = await this.#run<[Row[], number]>('pick', ...words)
        return { jobs: rows.map(storedOf), hasMore: hasMore === 1 }
      },
      passOn: () => this.#run('passOn', queue, registration),
      [Symbol.dispose]: () => {
        for (const one of [listening, offers]) one[Symbol.dispose]()
      },
    }
  }

  async due(nowMs: number): ReturnType<Broker['due']> {
    const all = await Promise.all(['due', 'wake'].map((list) => this.#dueIn(list, nowMs)))
    const nextMs = Math.min(...all.map((one) => one.nextMs ?? Infinity))
    return { jobs: all.flatMap(({ jobs }) => jobs), nextMs }
  }

  async #dueIn(list: string, nowMs: number): ReturnType<Broker['due']> {
    const [, firstMs = Infinity] = await this.#send<Buffer[]>(
      'ZRANGE',
      this.#prefix + list,
      '0',
      '0',
      'WITHSCORES',
    )
    if (Number(firstMs) > nowMs) return { jobs: [], nextMs: Number(firstMs) }
    const [rows, nextMs] = await this.#run<[Row[], Buffer?]>('due', dueMax, pickMs, list)
    return { jobs: rows.map(storedOf), nextMs: nextMs && Number(nextMs) }
  }

  async putBack(name: string, delayMs: number): Promise<void> {
    await this.#run('putBack', name, delayMs)
  }

  async move(name: string, source: string): Promise<void> {
    await this.#run('putBack', name, 0, source)
  }

  async list(filter: Omit<JobFilter, 'before'>, seq: number | undefined): Promise<Stored[]> {
    const { queue = '', state = '', limit } = filter
    const before = seq === undefined ? '+' : `(${rankOf(seq)}`
    return (await this.#run<Row[]>('list', queue, state, before, limit)).map(storedOf)
  }

  async counts(): Promise<ReadonlyMap<string, Counts>> {
    const rows = await this.#run<[Buffer, Buffer, ...number[]][]>('counts')
    return new Map(
      rows.map(([queue, rank, ...counts]) => {
        const oldestMs = Number.parseInt(String(rank).slice(0, seqDigits), 16) / 1000 || undefined
        return [String(queue), { ...tallyOf(counts), oldestMs }]
      }),
    )
  }

  async beat(registration: string, sealed: Uint8Array): Promise<void> {
    await this.#send('HSET', `${this.#prefix}shifts`, registration, sealed).catch((error) =>
      hasCode(error, 'JOB_FULL')
        ? this.#run('beatWhenFull', registration, sealed)
        : Promise.reject(error),
    )
  }

  async registry(): Promise<RegistryState> {
    const [flags, names] = await Promise.all([
      this.#texts('SMEMBERS', 'flags'),
      this.#texts('HKEYS', 'shifts'),
    ])
    return { names, flags }
  }

  async registrations(names: readonly string[]): Promise<readonly RegistrationState[]> {
    const [heartbeats, connected] = await Promise.all([
      this.#send<(Buffer | null)[]>('HMGET', `${this.#prefix}shifts`, ...names),
      this.areConnected(names),
    ])
    return names.map((name, at) => ({
      sealed: heartbeats[at] ?? undefined,
      isConnected: connected[at] === true,
      held: () => this.#texts('SMEMBERS', `held:${name}`),
      drop: (queue = '') => this.#run('drop', name, queue),
    }))
  }

  async areConnected(registrations: readonly string[]): Promise<readonly boolean[]> {
    const channels = registrations.map((name) => `${this.#prefix}shift:${name}`)
    const pairs = await this.#send<number[]>('PUBSUB', 'NUMSUB', ...channels)
    return channels.map((_, at) => Number(pairs[2 * at + 1]) > 0)
  }

  async setFlag(flag: string, isSet: boolean): Promise<void> {
    await this.#confirmed(() => this.#run('setFlag', flag, Number(isSet)))
  }

  async document(name: string): Promise<Uint8Array | undefined> {
    const reading = this.#link.download<Buffer | null>(['GET', `${this.#prefix}document:${name}`])
    return (await reading.catch(asJobError)) ?? undefined
  }

  async putDocument(name: string, sealed: Uint8Array, untilMs: number): Promise<void> {
    await this.#confirmed(() => this.#run('putDocument', name, sealed, untilMs))
  }

  onChange(name: string, changed: (stored: Stored) => void): Listening {
    return this.#listen(`job:${name}`, (message) => {
      const at = message.indexOf(' ')
      const [revision, sealed] = [Number(message.subarray(0, at)), message.subarray(at + 1)]
      // News comes before a replica has the change. After a failure, the record is read again.
      this.#link.confirmed(async () => ({ name, revision, sealed })).then(changed, () => {})
    })
  }

  announce(text: string): void {
    this.#send('PUBLISH', `${this.#prefix}announced`, text).catch(() => {})
  }

  onAnnounced(heard: (text: string) => void): Listening {
    return this.#listen('announced', (text) => heard(String(text)))
  }

  onRevoked(registration: string, revoked: (name: string) => void): Listening {
    return this.#listen(`shift:${registration}`, (name) => revoked(String(name)))
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#link[Symbol.dispose]()
  }

  #listen(channel: string, heard: (message: Buffer) => void): Listening {
    return listeningTo(this.#link.subscribe(this.#prefix + channel, heard))
  }

  #confirmed<Answer>(call: () => Promise<Answer>): Promise<Answer> {
    return this.#link.confirmed(call).catch(asJobError)
  }

  async #texts(command: string, key: string): Promise<readonly string[]> {
    return (await this.#send<Buffer[]>(command, this.#prefix + key)).map(String)
  }

  #send<Answer>(...words: readonly Word[]): Promise<Answer> {
    return this.#link.send<Answer>(words.map(wordOf)).catch(asJobError)
  }

  #run<Answer = void>(script: keyof typeof scripts, ...words: readonly Word[]): Promise<Answer> {
    const all = [this.#prefix, ...words.map(wordOf)]
    return this.#link.evaluate<Answer>(scripts[script], all).catch(asJobError)
  }
}

function rankOf(seq: number): string {
  return seq.toString(16).padStart(seqDigits, '0')
}

function wordOf(word: Word): string | Buffer {
  return typeof word === 'object'
    ? Buffer.from(word.buffer, word.byteOffset, word.length)
    : `${word}`
}

/** An offer is `NAME REVISION LENGTH `, an extension of that length, and the sealed record. */
function offerOf(message: Buffer): Stored {
  const [name = '', revision = '', length = ''] = message.toString('latin1', 0, 80).split(' ')
  const rest = message.subarray(name.length + revision.length + length.length + 3)
  const [extension, sealed] = [rest.subarray(0, Number(length)), rest.subarray(Number(length))]
  return { name, revision: Number(revision), sealed, extension }
}

function storedOf([name, revision, sealed, extension]: Row): Stored {
  return { name: String(name), revision: Number(revision), sealed, extension }
}
