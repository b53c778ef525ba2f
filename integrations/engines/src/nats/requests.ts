// The open requests on one connection to NATS. They share one timer, and calls share a subscription.
// The client's own `request` makes a timer and errors for each call, and counts the time in which a
// call only waits behind others. Here that time does not count, so a slow link fails no call.

import { type Clock, emptyBytes, type Timer } from '@myelin/base'
import type { Msg, Subscription } from '@nats-io/transport-node'
import { answerMs, busyPatienceMs, patienceMs, uploadMsOf } from '../key-values/limits.ts'
import { Trouble } from '../key-values/trouble.ts'
import { errorOfClient, isSubscriptionLimit, noResponders } from './faults.ts'
import { type NatsSession, type Outgoing, sendRequest } from './inbox.ts'
import { isStreamInfoSubject } from './jetstream-api.ts'

const tickMs = 250
/** A cluster drops requests while it elects a leader, so they are given up sooner there, in ms. */
const clusterAnswerMs = 4000
/** How many subscriptions are kept for later pulls. */
const sparesMax = 8
const idleHeartbeat = 100

export interface PullTerms {
  readonly batch: number
  readonly max_bytes?: number
  readonly no_wait?: boolean
  /** In nanoseconds. */
  readonly expires?: number
}

export interface Pulled {
  readonly messages: readonly Msg[]
  /** The status with which the server has ended the pull, if it has. */
  readonly status?: Msg['headers']
}

/** The client counts subject, reply, headers and body, as the server does. */
type SizedMsg = Msg & { size(): number }

interface Open {
  readonly subject: string
  /** It begins below zero if the answer cannot come at once. */
  silentMs: number
  /** A question that is sent again while a cluster is silent, so that a new leader is noticed soon. */
  readonly repeatable?: Outgoing | undefined
  /** Only a pull has it. */
  expire?(): void
  resolve(message: Msg): void
  reject(error: Error): void
}

/** Pulled messages keep their own subjects, so each running pull needs a subscription. */
interface PullInbox {
  readonly name: string
  readonly subscription: Subscription
  /** The number of the request that uses it. */
  id: number
}

export class NatsRequests {
  readonly #session: NatsSession
  readonly #clock: Clock
  readonly #overdue: () => void
  readonly #prefix: string
  readonly #open = new Map<number, Open>()
  readonly #spares: PullInbox[] = []
  #isSubscribed = false
  #lastId = 0
  /** The oldest request that has had an answer since the last tick. */
  #answeredId = Number.POSITIVE_INFINITY
  #timer: Timer | undefined

  constructor(session: NatsSession, clock: Clock, overdue: () => void) {
    this.#session = session
    this.#clock = clock
    this.#overdue = overdue
    this.#prefix = `${session.client.createInbox()}.`
    session.waiting.add((reason, subject) => this.#fail(reason, subject))
    // It comes before all others, so that a limit of subscriptions does not refuse it.
    this.#subscribe()
  }

  call(request: Outgoing): Promise<Msg> {
    return new Promise((resolve, reject) => {
      const { subject, body } = request
      const silentMs = body instanceof Uint8Array ? -uploadMsOf(body) : 0
      const repeatable = isStreamInfoSubject(subject) ? request : undefined
      this.#send(request, { subject, silentMs, repeatable, resolve, reject })
    })
  }

  /** For a subject without listeners, the server says so before it answers the ping. */
  async hasListeners(subjects: readonly string[]): Promise<boolean[]> {
    const heard = subjects.map(() => true)
    const { promise, resolve: done, reject } = Promise.withResolvers<void>()
    const ids = subjects.map((subject, at) => {
      const resolve = ({ headers }: Msg): void => {
        heard[at] = headers?.code !== noResponders
      }
      return this.#send({ subject, body: emptyBytes }, { subject, silentMs: 0, resolve, reject })
    })
    ids.push(this.#add({ subject: '', silentMs: 0, resolve: () => {}, reject }))
    this.#session.connection.flush().then(done, reject)
    try {
      await promise
      return heard
    } finally {
      for (const id of ids) this.#open.delete(id)
    }
  }

  /** It also resolves, with what has come, after silence and when the signal aborts. */
  pull(subject: string, terms: PullTerms, signal?: AbortSignal): Promise<Pulled> {
    return new Promise((resolve, reject) => {
      const inbox = this.#spares.pop() ?? this.#pullInbox()
      const messages: Msg[] = []
      let bytesLeft = terms.max_bytes ?? Number.POSITIVE_INFINITY
      const end = (isOver: boolean, status?: Msg['headers']): void => {
        this.#open.delete(inbox.id)
        signal?.removeEventListener('abort', expire)
        if (isOver && this.#spares.length < sparesMax) this.#spares.push(inbox)
        else inbox.subscription.unsubscribe()
        resolve({ messages, status })
      }
      const expire = (): void => end(false)
      const open: Open = {
        subject,
        expire,
        silentMs: -(terms.expires ?? 0) / 1e6,
        resolve: (message) => {
          open.silentMs = Math.min(open.silentMs, 0)
          if (message.reply) {
            // The server sends no status for a pull whose bytes are used up exactly.
            if (terms.max_bytes !== undefined) bytesLeft -= (message as SizedMsg).size()
            if (messages.push(message) === terms.batch || bytesLeft === 0) end(true)
          }
          // Newer servers also tell of the end of an earlier batch that was complete.
          if (message.reply || message.subject !== `${inbox.name}${inbox.id}`) return
          if (message.headers?.code !== idleHeartbeat) end(true, message.headers)
        },
        reject: (error) => {
          if (!(error instanceof Trouble) && messages.length === 0) reject(error)
          end(false)
        },
      }
      inbox.id = this.#send({ subject, body: terms }, open, inbox.name)
      signal?.addEventListener('abort', expire)
    })
  }

  #send(request: Outgoing, open: Open, prefix: string = this.#prefix): number {
    if (!this.#isSubscribed) this.#subscribe()
    sendRequest(this.#session, request, `${prefix}${this.#lastId + 1}`)
    return this.#add(open)
  }

  #add(open: Open): number {
    this.#lastId += 1
    this.#open.set(this.#lastId, open)
    this.#timer ??= this.#clock.setTimer(tickMs, () => this.#tick())
    return this.#lastId
  }

  #subscribe(): void {
    const callback = (error: Error | null, message: Msg): void => {
      if (error !== null) {
        this.#isSubscribed = false
        this.#fail(error)
        return
      }
      const id = Number(message.subject.slice(this.#prefix.length))
      this.#open.get(id)?.resolve(message)
      if (this.#open.delete(id) && id < this.#answeredId) this.#answeredId = id
    }
    this.#session.connection.subscribe(`${this.#prefix}*`, { callback })
    this.#isSubscribed = true
  }

  #pullInbox(): PullInbox {
    const { client, connection, place } = this.#session
    const name = `${client.createInbox()}.`
    const callback = (error: Error | null, message: Msg): void => {
      const open = this.#open.get(inbox.id)
      if (error === null) open?.resolve(message)
      else open?.reject(errorOfClient(place, error))
    }
    const inbox: PullInbox = {
      name,
      id: 0,
      subscription: connection.subscribe(`${name}*`, { callback }),
    }
    return inbox
  }

  #tick(): void {
    const isClustered = Boolean(this.#session.connection.info?.cluster)
    const limitMs = isClustered ? clusterAnswerMs : answerMs
    const { traffic } = this.#session
    // In a local cluster, another server is a better bet than a slow link.
    const isTransferring = (traffic.trips.isFar || !isClustered) && traffic.isTransferring()
    const isLate = this.#open.values().some(({ silentMs }) => silentMs >= patienceMs / 2)
    const isStalled = !isTransferring && isLate && traffic.isStalled()
    let isOverdue = isStalled
    /** No answer can come while an earlier call is still being sent. */
    let isBehindUpload = false
    for (const [id, open] of this.#open) {
      const isWaitingItsTurn =
        id > this.#answeredId || isBehindUpload || isTransferring || isStalled
      if (!isWaitingItsTurn || (open.expire && open.silentMs < 0)) open.silentMs += tickMs
      isBehindUpload ||= !open.expire && open.silentMs < 0
      isOverdue ||= open.silentMs > patienceMs
      if (isClustered && open.repeatable && !isWaitingItsTurn && open.silentMs % patienceMs === 0)
        sendRequest(this.#session, open.repeatable, `${this.#prefix}${id}`)
      if (open.silentMs <= (open.expire ? busyPatienceMs : limitMs)) continue
      this.#open.delete(id)
      if (open.expire) open.expire()
      else open.reject(new Trouble('unsure', `there was no answer for ${limitMs / 1000} s`))
    }
    this.#answeredId = Number.POSITIVE_INFINITY
    this.#timer = this.#open.size > 0 ? this.#clock.setTimer(tickMs, () => this.#tick()) : undefined
    if (isOverdue && !isTransferring) this.#overdue()
  }

  #fail(reason: unknown, subject?: string): void {
    // The server does not say which subscription it has refused. A pull without one expires.
    if (isSubscriptionLimit(reason)) return
    const error = errorOfClient(this.#session.place, reason)
    for (const [id, open] of this.#open) {
      if (subject !== undefined && subject !== open.subject) continue
      this.#open.delete(id)
      open.reject(error)
    }
  }
}
