// The records of jobs in NATS JetStream. A change stores its ticket and its values first, and counts
// from the one conditional write of its record.

import { type Clock, emptyBytes, utf8Encode } from '@myelin/base'
import {
  type NatsLink,
  type NatsMessage,
  type StreamMessage,
  streamSubject,
} from '@myelin/engines/brokers'
import type { JobFilter } from '../backend.ts'
import { jobError } from '../errors.ts'
import type {
  Backlog,
  Broker,
  Change,
  Counts,
  Feed,
  FeedOwner,
  Greeting,
  Listening,
  RegistrationState,
  RegistryState,
  Stored,
} from './broker.ts'
import { asJobError, listeningTo } from './engine-errors.ts'
import { ticketMs } from './limits.ts'
import { NatsCensus } from './nats-census.ts'
import { NatsFeed } from './nats-feed.ts'
import { NatsStreams } from './nats-streams.ts'
import { isExpiring } from './nats-ticket-format.ts'
import { NatsTickets } from './nats-tickets.ts'
import { NatsValues } from './nats-values.ts'

export interface NatsBrokerParts {
  readonly space: string
  readonly clock: Clock
  nowMs(): number
}

export class NatsBroker implements Broker {
  readonly title: string
  readonly #link: NatsLink
  readonly #clock: Clock
  readonly #streams: NatsStreams
  readonly #tickets: NatsTickets
  readonly #values: NatsValues
  readonly #census: NatsCensus

  constructor(link: NatsLink, { space, clock, nowMs }: NatsBrokerParts) {
    const streams = new NatsStreams(link, space)
    const heldBy = async (registration: string) =>
      heartbeatOf(await streams.last('STATE', `state.shift.${registration}`))?.held
    this.title = link.title
    this.#link = link
    this.#clock = clock
    this.#streams = streams
    this.#tickets = new NatsTickets({ streams, clock, nowMs, heldBy })
    this.#values = new NatsValues(streams, nowMs)
    this.#census = new NatsCensus(streams, nowMs)
  }

  get warnings(): Broker['warnings'] {
    const { warnings, isReplicated } = this.#streams
    if (!isReplicated || this.#link.replicatesSafely) return warnings
    const mend = 'upgrade the servers to 2.10.29 or later, or give the streams one replica'
    return [
      ...warnings,
      { says: 'with NATS 2.9, replicas can come to differ, and a job can end twice', mend },
    ]
  }

  async greet(mark: string): Promise<Greeting> {
    const streams = this.#streams
    this.#tickets.reader.forget(0)
    await streams.make()
    const known = await streams.last('STATE', 'state.key')
    if (known === undefined) await streams.put({ subject: 'state.key', body: utf8Encode(mark) }, 0)
    const stored = known ?? (await streams.last('STATE', 'state.key'))
    return { mark: stored?.body.toString(), storeId: stored && String(stored.timeMs) }
  }

  async time(): Promise<number> {
    // From 2.10 on, the time can be had without a write, which a full server would refuse.
    const call = streamSubject('INFO', this.#streams.nameOf('STATE'))
    const { ts = '' } = (await this.#streams.api<{ ts?: string }>(call, {})) ?? {}
    if (Date.parse(ts) > 0) return Date.parse(ts)
    await this.#streams.put({ subject: 'state.clock', body: emptyBytes })
    const message = await this.#streams.last('STATE', 'state.clock')
    if (message !== undefined && message.timeMs > 0) return message.timeMs
    throw jobError('JOB_UNREACHABLE', `${this.title} does not tell its time`)
  }

  get(name: string): Promise<Stored | undefined> {
    return this.#streams.record(name)
  }

  async commit(change: Change): Promise<number | undefined> {
    const { name, group, filing, revokes } = change
    const streams = this.#streams
    const startMs = this.#clock.monotonicMs()
    const issuing = this.#tickets.issue(change)
    // The ticket of an end only frees room later, so the result need not wait for it.
    const before = isExpiring(filing) ? void issuing.catch(() => {}) : issuing
    const values = Array.from(change.values, ([key, value]) =>
      this.#values.put(`${name}.${group}.${key}`, value),
    )
    await Promise.all([before, ...values])
    if (this.#clock.monotonicMs() - startMs > ticketMs)
      throw jobError('JOB_UNREACHABLE', `${this.title} has taken too long to store a value`)
    const revision = await streams.putRecord(change)
    if (revision === undefined) {
      this.#discard(change, issuing).catch(() => {})
      return undefined
    }
    this.#tickets.committed(change)
    if (revokes !== undefined) this.#link.tell(`${streams.prefix}.alive.${revokes}`, name)
    for (const key of change.drops) streams.dropValues(name, group, key).catch(() => {})
    await issuing.catch(() => this.#tickets.issue(change)).catch(() => {})
    return revision
  }

  values(
    name: string,
    group: string,
    keys: readonly string[],
  ): Promise<(Uint8Array | undefined)[]> {
    return Promise.all(keys.map((key) => this.#values.get(`${name}.${group}.${key}`)))
  }

  async remove({ name, revision }: Stored, group: string | undefined): Promise<boolean> {
    const streams = this.#streams
    let last: number | undefined = revision
    if (group !== undefined) {
      // A new revision keeps others from reviving the job while its values go.
      const found = await streams.record(name)
      last = found?.revision === revision ? await streams.putRecord(found) : undefined
      if (last === undefined) return false
      await streams.dropValues(name, group)
    }
    const isDeleted = await streams.delete('RECORDS', last)
    this.#tickets.removed(name, revision)
    return isDeleted
  }

  async announceDeletion(): Promise<void> {
    await this.#streams.put({ subject: 'state.deletion', body: emptyBytes })
  }

  feed(owner: FeedOwner): Feed {
    return new NatsFeed({
      ...owner,
      streams: this.#streams,
      tickets: this.#tickets,
      clock: this.#clock,
    })
  }

  due(): ReturnType<Broker['due']> {
    return this.#tickets.due()
  }

  async putBack(name: string, delayMs: number): Promise<void> {
    this.#tickets.putBack(name, delayMs)
  }

  move(name: string, source: string): Promise<void> {
    return this.#tickets.move(name, source)
  }

  async list(filter: Omit<JobFilter, 'before'>, seq: number | undefined): Promise<Stored[]> {
    const names = await this.#census.names(filter, seq)
    return (await Promise.all(names.map((name) => this.get(name)))).flatMap((one) => one ?? [])
  }

  counts(): Promise<ReadonlyMap<string, Counts>> {
    return this.#census.counts()
  }

  async estimate(): Promise<ReadonlyMap<string, Backlog> | undefined> {
    return (await this.#census.isAffordable()) ? undefined : await this.#tickets.backlogs()
  }

  async beat(
    registration: string,
    sealed: Uint8Array,
    held: ReadonlyMap<string, number>,
  ): Promise<void> {
    const body = { sealed: Buffer.from(sealed).toString('base64'), held: Object.fromEntries(held) }
    await this.#streams.put({ subject: `state.shift.${registration}`, body })
    this.#tickets.heartbeatStored(held)
  }

  async registry(): Promise<RegistryState> {
    const all = await this.#streams.subjects('STATE', 'state')
    const below = (start: string) =>
      all.filter((one) => one.startsWith(start)).map((one) => one.slice(start.length))
    return { names: below('shift.'), flags: below('flag.') }
  }

  async registrations(names: readonly string[]): Promise<readonly RegistrationState[]> {
    const streams = this.#streams
    const [connected, ...messages] = await Promise.all([
      this.areConnected(names),
      ...names.map((name) => streams.last('STATE', `state.shift.${name}`)),
    ])
    return messages.map((message, at) => {
      const heartbeat = heartbeatOf(message)
      return {
        sealed: heartbeat?.sealed,
        isConnected: connected[at] === true,
        held: async () => Object.keys(heartbeat?.held ?? {}),
        drop: async () => message && void (await streams.delete('STATE', message.revision)),
      }
    })
  }

  areConnected(registrations: readonly string[]): Promise<readonly boolean[]> {
    const subjects = registrations.map((name) => `${this.#streams.prefix}.alive.${name}`)
    return this.#link.hasListeners(subjects).catch(asJobError)
  }

  async setFlag(flag: string, isSet: boolean): Promise<void> {
    const subject = `state.flag.${flag}`
    if (isSet) return void (await this.#streams.put({ subject, body: emptyBytes }))
    const message = await this.#streams.last('STATE', subject)
    if (message !== undefined) await this.#streams.delete('STATE', message.revision)
  }

  async register(name: string): Promise<Stored | undefined> {
    const message = await this.#streams.last('VALUES', `value.register.${name}`)
    return message && { name, revision: message.revision, sealed: message.body }
  }

  async swapRegister(
    name: string,
    revision: number,
    sealed: Uint8Array | undefined,
  ): Promise<boolean> {
    const request = { subject: `value.register.${name}`, body: sealed ?? emptyBytes }
    // Only a write is conditional, so a deletion first stores an empty value.
    const next = await this.#streams.put(request, revision)
    if (next !== undefined && sealed === undefined) await this.#streams.delete('VALUES', next)
    return next !== undefined
  }

  document(name: string): Promise<Uint8Array | undefined> {
    return this.#values.get(`document.${name}`)
  }

  putDocument(name: string, sealed: Uint8Array, untilMs: number): Promise<void> {
    return this.#values.putDocument(name, sealed, untilMs)
  }

  onChange(name: string, changed: (stored: Stored) => void): Listening {
    return this.#listen(`${this.#streams.prefix}.news.${name}`, ({ headers, data }) =>
      changed({ name, revision: Number(headers?.get('Nats-Sequence')), sealed: data }),
    )
  }

  announce(text: string): void {
    this.#link.tell(`${this.#streams.prefix}.announced`, text)
  }

  onAnnounced(heard: (text: string) => void): Listening {
    return this.#listen(`${this.#streams.prefix}.announced`, (message) => heard(message.string()))
  }

  onRevoked(registration: string, revoked: (name: string) => void): Listening {
    return this.#listen(`${this.#streams.prefix}.alive.${registration}`, (message) => {
      if (message.data.length > 0) revoked(message.string())
    })
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#link[Symbol.asyncDispose]()
  }

  #listen(subject: string, heard: (message: NatsMessage) => void): Listening {
    return listeningTo(this.#link.subscribe(subject, heard))
  }

  /** Takes back what was stored for a change that has come too late. */
  async #discard(change: Change, issuing: Promise<number | undefined>): Promise<void> {
    const ticket = await issuing
    if (change.before === undefined && change.values.size > 0)
      await this.#streams.dropValues(change.name, change.group)
    if (ticket !== undefined) await this.#streams.delete('TICKETS', ticket)
  }
}

function heartbeatOf(
  message: StreamMessage | undefined,
): { readonly sealed: Uint8Array; readonly held: Readonly<Record<string, number>> } | undefined {
  try {
    const { sealed, held } = JSON.parse(String(message?.body))
    return { sealed: Buffer.from(sealed, 'base64'), held: { ...held } }
  } catch {
    return undefined
  }
}
