// Retained topics in a running agent: where publications go, and where readers find them.

import { choreClock, describeError, Mutex, ok, type Timer } from '@myelin/base'
import { decodePublicationHead, requireTopicPattern } from '@myelin/fabric'
import type { AllDuties, HealthLine, RemainingParts } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import type { MessageReader } from '@myelin/mail'
import { withoutTextMark } from '@myelin/wire/values'
import type { SealedTopics } from '../brokers/sealed-topics.ts'
import { checkOptions, topicError } from '../errors.ts'
import * as limits from '../limits.ts'
import { type Contents, includes, type LogEntry, type LogReader, type Start } from '../log.ts'
import { ReaderRows } from '../reader-rows.ts'
import { reopeningReader } from '../reopening-reader.ts'
import { ownPrefix, type RetainedList, type Retention } from '../retained-list.ts'
import {
  forgetRules,
  inboxRules,
  type RetainedOverview,
  type RetainedTopics,
  type RetainOptions,
  retainRules,
  type TakenPublication,
  type TopicInboxOptions,
} from './members.ts'
import { keepPeer, peerLog, permittedLog, serveReaders } from './peer-reading.ts'
import type { TopicsHost } from './settings.ts'
import { TopicStore } from './topic-store.ts'
import { topicsHealth } from './topics-health.ts'

const inBroker = 'broker'

export class RunningTopics implements RetainedTopics, AllDuties {
  readonly #host: TopicsHost
  readonly #list: RetainedList
  readonly #store: TopicStore
  /** Undefined unless a broker is configured. */
  readonly #sealed: SealedTopics | undefined
  readonly #changing = new Mutex()
  #sweep: Timer | undefined
  #brokerTrouble: string | undefined

  private constructor(host: TopicsHost, list: RetainedList, sealed: SealedTopics | undefined) {
    this.#host = host
    this.#list = list
    this.#sealed = sealed
    this.#store = new TopicStore(host)
    serveReaders(host, (topic) => {
      const retention = list.over(topic)
      if (retention === undefined) return 'unknown'
      return sealed === undefined ? this.#store.logOf(retention) : 'in-broker'
    })
    if (list.all.length > 0) this.#trim()
  }

  static async open(host: TopicsHost, list: RetainedList): Promise<RunningTopics> {
    const { broker, keyFile } = host.settings.topics
    if (broker === undefined) return new RunningTopics(host, list, undefined)
    const { SealedTopics } = await import('../brokers/sealed-topics.ts')
    const sealed = await SealedTopics.open(broker, keyFile, { ...host, keys: host.home.keys })
    return new RunningTopics(host, list, sealed)
  }

  async retain(topic: string, options: RetainOptions = {}): Promise<void> {
    checkOptions('topics.retain', options, retainRules)
    requireTopicPattern(topic)
    const { bytesMaxMin, bytesMaxDefault, keepMsDefault, keepMsMin, keepMsMax } = limits
    const retention = {
      topic,
      bytesMax: whole('bytesMax', options.bytesMax ?? bytesMaxDefault, bytesMaxMin, 2 ** 50),
      keepMs: whole('keepMs', options.keepMs ?? keepMsDefault, keepMsMin, keepMsMax),
    }
    await this.#changing.run(async () => {
      const others = this.#list.all.filter((one) => one.topic !== topic)
      requireRoom(topic, others)
      await this.#sealed?.prepare(retention)
      const { database } = this.#store
      await this.#list.replace([...others, retention])
      this.#trim()
      await database.settled()
    })
  }

  /** Stores a publication, and resolves with its cursor. */
  append(topic: string, body: Uint8Array): Promise<number> {
    const retention = this.#list.over(topic)
    if (retention === undefined)
      throw topicError('TOPIC_UNKNOWN', `"${topic}" is not retained any more; publish it again`)
    if (body.length > Math.min(retention.bytesMax, limits.publicationBytesMax)) {
      const message = `a publication of "${topic}" must fit its bytesMax, and ${limits.publicationBytesMax} bytes; publish a reference to the data instead`
      throw topicError('TOPIC_INPUT', message)
    }
    if (this.#sealed === undefined) return this.#store.logOf(retention).append(body)
    const appending = this.#sealed.append(retention, body)
    const note = (trouble?: string) => {
      this.#brokerTrouble = trouble
    }
    appending.then(
      () => note(),
      (error) => note(Object(error).kind === 'usage' ? undefined : describeError(error)),
    )
    return appending
  }

  async inbox<Payload>(
    topic: string,
    options: TopicInboxOptions = {},
  ): Promise<MessageReader<TakenPublication<Payload>>> {
    return (await this.read(topic, options)) as MessageReader<TakenPublication<Payload>>
  }

  /** A payload that does not fit its type makes a dead letter, whose reader gets bytes. So does an attached `program`. */
  async read(
    topic: string,
    options: TopicInboxOptions,
    program?: object,
  ): Promise<MessageReader<TakenPublication>> {
    checkOptions('topics.inbox', options, inboxRules)
    const { types } = this.#host.fabric
    const present = ({ from, body, timeMs: timestampMs }: LogEntry) => {
      const head = decodePublicationHead(body)
      if (!head.ok) return undefined
      const { type, bytes: before } = head.value
      // The reader may change its payload, and a later one may get the same entry.
      const bytes = withoutTextMark(types, type, new Uint8Array(body.subarray(before.length)))
      const decoded = types.get(type)?.decode(bytes) ?? ok(bytes)
      if (!decoded.ok && options.deadLetters !== true) return undefined
      const payload: unknown = decoded.ok && program === undefined ? decoded.value : bytes
      return { topic: head.value.topic, type, payload, from, timestampMs }
    }
    const { after } = options
    const start: Start =
      typeof after === 'number'
        ? { cursor: whole('after', after, 0, Number.MAX_SAFE_INTEGER), timeMs: 0 }
        : (after ?? 'oldest')
    const open = async () =>
      await (await this.#consumerOf(topic, options)).open({ ...options, start, program }, present)
    const { clock, fabric } = this.#host
    return await reopeningReader({ clock, closeSignal: fabric.closeSignal, open })
  }

  async retained(): Promise<RetainedOverview> {
    const store = this.#store
    if (!store.exists) return { topics: [], readers: [] }
    const contentsOf = async (retention: Retention): Promise<Contents | undefined> => {
      if (this.#sealed !== undefined) return await this.#sealed.contents(retention)
      const log = store.logOf(retention)
      log.trim()
      const { first, last, bytes } = log.extent
      return { first, last, bytes }
    }
    await store.database.settled()
    const readers = ReaderRows.list(store.database).map(({ source, state, ...reader }) => ({
      ...reader,
      ...(source !== inBroker && { from: source.split(' ')[0] as AgentId }),
      missed: state.missed,
      deadLettersDropped: state.deadLettersDropped ?? 0,
    }))
    const topics = this.#list.all.map(async (one) => ({ ...one, ...(await contentsOf(one)) }))
    return { topics: await Promise.all(topics), readers }
  }

  async forget(
    topic: string,
    options: { readonly reader?: string | undefined } = {},
  ): Promise<void> {
    checkOptions('topics.forget', options, forgetRules)
    const { reader } = options
    const store = this.#store
    await this.#changing.run(async () => {
      const retention = this.#list.all.find((one) => one.topic === topic)
      const stored = reader !== undefined && store.exists ? ReaderRows.list(store.database) : []
      const readers = stored.filter((one) => one.topic === topic && one.name === reader)
      if (reader === undefined ? retention === undefined : readers.length === 0) {
        const what = reader === undefined ? 'does not retain' : `has no reader "${reader}" of`
        throw topicError('TOPIC_UNKNOWN', `this agent ${what} "${topic}"; see "myelin topic list"`)
      }
      for (const one of readers) store.deleteReader(one)
      if (reader === undefined && retention !== undefined) {
        await this.#sealed?.delete(retention)
        await this.#list.replace(this.#list.all.filter((one) => one !== retention))
        store.deleteLog(retention)
      }
      await store.database.settled()
    })
  }

  health(): readonly HealthLine[] {
    const broker = this.#sealed && { ...pick(this.#sealed.broker), trouble: this.#brokerTrouble }
    return topicsHealth({
      store: this.#store,
      retained: this.#list.all.length,
      broker,
      clock: this.#host.clock,
    })
  }

  /** Permissions are checked at each read, so a removed peer has no part here. */
  async forgetPeer(): Promise<RemainingParts> {
    return { remaining: [], unchecked: [] }
  }

  async end(): Promise<void> {
    await this.#list.replace([])
  }

  async close(): Promise<void> {
    this.#sweep?.cancel()
    await this.#store.close()
    await this.#sealed?.broker.close()
  }

  async #consumerOf(topic: string, { from, name = 'default' }: TopicInboxOptions) {
    const { fabric } = this.#host
    requireTopicPattern(topic)
    if (name.length === 0 || name.length > limits.readerNameMax)
      throw topicError('TOPIC_INPUT', `a name has 1 to ${limits.readerNameMax} characters`)
    if (from !== undefined) await fabric.targets.whenResolved(from, {})
    const sealed = this.#sealed
    const publisher =
      from === undefined ? (sealed ? undefined : fabric.id) : fabric.targets.resolve(from)
    const peer = sealed === undefined && publisher !== fabric.id ? publisher : undefined
    const source = [publisher, sealed && inBroker].filter(Boolean).join(' ')
    const log =
      sealed?.reader(topic) ?? (peer ? peerLog(this.#host, peer, topic) : this.#ownLog(topic))
    const keep = (wake: () => void) => (peer ? keepPeer(fabric, peer, wake) : new DisposableStack())
    const permitted = permittedLog(this.#host, log, { topic, from: publisher })
    return this.#store.consumerOf({ source, topic, name }, { log: permitted, keep })
  }

  #ownLog(topic: string): LogReader {
    const read: LogReader['read'] = async (...given) => {
      const retention = this.#list.over(topic)
      if (retention !== undefined) return await this.#store.logOf(retention).read(...given)
      const message = `this agent does not retain "${topic}"; name its publisher with the option "from", or call topics.retain first`
      throw topicError('TOPIC_UNKNOWN', message)
    }
    return { read }
  }

  /** What an earlier setting has left in the database expires too. */
  #trim(): void {
    this.#sweep?.cancel()
    this.#sweep = choreClock(this.#host.clock).setTimer(limits.sweepMs, () => this.#trim())
    try {
      for (const retention of this.#list.all) this.#store.logOf(retention).trim()
    } catch (error) {
      this.#store.failure ??= error as Error
    }
  }
}

function pick({ title, warnings }: SealedTopics['broker']) {
  return { title, warnings }
}

function whole(name: string, value: number, min: number, max: number): number {
  if (Number.isInteger(value) && value >= min && value <= max) return value
  throw topicError('TOPIC_INPUT', `${name} must be a whole number from ${min} to ${max}`)
}

function requireRoom(topic: string, others: readonly Retention[]): void {
  const overlapping = others.find((one) => includes(one.topic, topic) || includes(topic, one.topic))
  const fault =
    (topic.startsWith(ownPrefix) &&
      `topics below "${ownPrefix}" belong to the agent; choose another`) ||
    (overlapping &&
      `"${topic}" overlaps "${overlapping.topic}", which is retained; forget that first`) ||
    (others.length >= limits.retainedMax &&
      `${limits.retainedMax} topics are retained; use a prefix`)
  if (fault) throw topicError('TOPIC_INPUT', fault)
}
