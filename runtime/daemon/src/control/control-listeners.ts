// Commands that listen at a running agent. They receive messages that nothing else
// handles, and publications. A listener exists as long as its connection. What it has not received
// when it leaves is offered to the other listeners.

import type { NodeAgent } from '@myelin/agent'
import { type Clock, emptyBytes, withDeadline } from '@myelin/base'
import { FabricError, type Publication, type Received, type TopicGap } from '@myelin/fabric'
import { parameterFault, registerBytes } from '@myelin/feature'
import { featureTypeProblem, isFeatureType } from '@myelin/wire'
import { commandMembers } from '../programs/command-programs.ts'
import type { ControlReceived } from './control-results.ts'
import { callNameOf } from './control-targets.ts'
import type { OwnMethods } from './own-methods.ts'

/** A message with the name of its sender. The name is empty if other agents use it too. */
export interface NamedMessage extends Received {
  readonly name: string
}

interface Caller {
  readonly clock: Clock
  readonly signal: AbortSignal
  /** Aborts at the end of the connection, and identifies the listener. The default is `signal`. */
  readonly connection?: AbortSignal
}

interface Offer {
  readonly message: Received
  taken(): void
  refused(): void
}

interface Listener {
  readonly types: ReadonlySet<string>
  readonly offers: Offer[]
  wake: () => void
}

/** Further gaps appear only on their next publication. */
const unreadGapsMax = 1024

interface Subscriber {
  readonly publications: AsyncIterator<Publication>
  next: Promise<IteratorResult<Publication>> | undefined
  /** The gaps that the caller has yet to get, and what ends its wait for a publication. */
  readonly gaps: { readonly list: TopicGap[]; wake?: () => void }
}

export class ControlListeners {
  readonly #agent: NodeAgent
  readonly #show: ((message: NamedMessage) => unknown) | undefined
  readonly #listeners = new Map<AbortSignal, Listener>()
  readonly #subscribers = new Map<AbortSignal, Map<string, Subscriber>>()

  /** `show` receives the messages that no listener wants. */
  constructor(agent: NodeAgent, show?: (message: NamedMessage) => unknown) {
    this.#agent = agent
    this.#show = show
  }

  /** Handles messages without a handler. Throws `FABRIC_NO_HANDLER` if there is no listener either. */
  take(message: Received): unknown {
    const offered = this.offer(message)
    if (offered !== undefined) {
      return offered.then((isTaken) => (isTaken ? undefined : this.take(message)))
    }
    if (this.#show === undefined || message.kind !== 'message')
      throw new FabricError('FABRIC_NO_HANDLER', `no program handles the type "${message.type}"`)
    return this.#show({ ...message, name: callNameOf(this.#agent, message.from) })
  }

  /**
   * Resolves to true when all listeners to the type have the message, and to false when all have
   * left. Until then the message counts as being handled, which limits what a peer can make this
   * agent hold. Returns undefined if there is no listener.
   */
  offer(message: Received): Promise<boolean> | undefined {
    if (isFeatureType(this.#agent.types, message.type)) return undefined
    const offers: Promise<void>[] = []
    for (const { types, offers: queue, wake } of this.#listeners.values()) {
      if (types.size > 0 && !types.has(message.type)) continue
      const { promise, resolve, reject } = Promise.withResolvers<void>()
      queue.push({ message, taken: resolve, refused: reject })
      offers.push(promise)
      wake()
    }
    if (offers.length === 0) return undefined
    return Promise.allSettled(offers).then((settled) =>
      settled.some(({ status }) => status === 'fulfilled'),
    )
  }

  async next(
    { types = [], waitMs = 1 }: OwnMethods['listen']['params'],
    caller: Caller,
  ): Promise<OwnMethods['listen']['result']> {
    const { connection = caller.signal } = caller
    const listener = this.#listeners.get(connection)
    if (listener === undefined) {
      this.#open(types, connection)
      return {}
    }
    if (listener.offers.length === 0) {
      const { promise, resolve } = Promise.withResolvers<void>()
      listener.wake = resolve
      await arrivalOf(promise, caller, waitMs)
    }
    const offer = listener.offers.shift()
    if (offer === undefined) return {}
    offer.taken()
    return { message: this.#describe(offer.message) }
  }

  async hear(
    { topic, waitMs = 1, gaps: wantsGaps }: OwnMethods['hear']['params'],
    caller: Caller,
  ): Promise<OwnMethods['hear']['result']> {
    const signal = caller.connection ?? caller.signal
    const topics = this.#subscribers.get(signal) ?? new Map<string, Subscriber>()
    const subscriber = topics.get(topic)
    if (subscriber === undefined) {
      const gaps: Subscriber['gaps'] = { list: [] }
      const onGap = (gap: TopicGap) => {
        if (gaps.list.length < unreadGapsMax) gaps.list.push(gap)
        gaps.wake?.()
      }
      const publications = commandMembers(this.#agent, 'listener').topics.subscribe(topic, {
        signal,
        onGap: wantsGaps ? onGap : undefined,
      })
      if (topics.size === 0) {
        this.#subscribers.set(signal, topics)
        signal.addEventListener('abort', () => this.#subscribers.delete(signal), { once: true })
      }
      topics.set(topic, { publications, next: undefined, gaps })
      await publications.ready
      return {}
    }
    subscriber.next ??= subscriber.publications.next()
    const { gaps } = subscriber
    const woken = Promise.withResolvers<undefined>()
    gaps.wake = () => woken.resolve(undefined)
    const arrival = Promise.race([subscriber.next, woken.promise])
    const next = gaps.list.length > 0 ? undefined : await arrivalOf(arrival, caller, waitMs)
    if (gaps.list.length > 0) return { gaps: gaps.list.splice(0) }
    if (next === undefined) return {}
    if (next.done === true) {
      // The agent is closing, and with it the connection. The caller must not ask again in a tight loop until then.
      await arrivalOf(new Promise<never>(() => {}), caller, waitMs)
      return {}
    }
    subscriber.next = undefined
    const { number, gap } = next.value
    return { message: { topic: next.value.topic, ...this.#describe(next.value), number, gap } }
  }

  #open(types: readonly string[], signal: AbortSignal): void {
    signal.throwIfAborted()
    const taken = types.find((type) => isFeatureType(this.#agent.types, type))
    if (taken !== undefined) throw parameterFault(featureTypeProblem(taken))
    for (const type of types) registerBytes(this.#agent, type)
    const listener: Listener = { types: new Set(types), offers: [], wake: () => {} }
    this.#listeners.set(signal, listener)
    const close = () => {
      this.#listeners.delete(signal)
      for (const { refused } of listener.offers) refused()
    }
    signal.addEventListener('abort', close, { once: true })
  }

  #describe({ from, type, kind, timestampMs, payload }: Received): ControlReceived {
    const bytes = this.#agent.types.get(type)?.encode(payload) ?? emptyBytes
    const name = callNameOf(this.#agent, from)
    return { from, name, type, kind, timestampMs, payload: bytes }
  }
}

/** Returns undefined if nothing arrives in time. */
async function arrivalOf<Value>(
  arrival: Promise<Value>,
  { clock, signal }: Caller,
  timeoutMs: number,
): Promise<Value | undefined> {
  try {
    return await withDeadline(arrival, { clock, signal, timeoutMs, what: 'a message' })
  } catch {
    signal.throwIfAborted()
    return undefined
  }
}
