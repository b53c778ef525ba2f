// A request to one subscriber of a topic (docs/guides/messages/anycast.md). `Turns` chooses among the
// subscribers, and `Failover` decides when another one may be asked.

import { type Clock, checkedVerdict, type Random, withDeadline } from '@myelin/base'
import { is, type OptionRules, optionCheck } from '@myelin/base/options'
import {
  type Fabric,
  FabricError,
  Failover,
  type PeerChoice,
  type Received,
  requireTopic,
  requireType,
  resourceOfTopic,
} from '@myelin/fabric'
import type { AnycastOptions } from '@myelin/feature'
import { type LocalPool, localPool } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import { mailPriorities } from '@myelin/mail'
import { type Balance, balances, type Member, Turns, tagOf, topicId } from '@myelin/overlay'
import type { TopicMembers } from './topic-members.ts'

/** The options of a call, and the programs beside its caller. */
type CallOptions = AnycastOptions & { readonly [localPool]?: LocalPool }

export interface AnycastParts {
  readonly fabric: Fabric
  readonly clock: Clock
  readonly random: Random
  /** For calls that name no time limit. */
  readonly timeoutMs: number | undefined
  readonly members: Pick<TopicMembers, 'isPartial' | 'prepare' | 'reachable'>
}

const checkOptions = optionCheck(misuse)

const anycastRules: OptionRules<AnycastOptions> = {
  timeoutMs: is.number,
  stallMs: is.number,
  signal: is.signal,
  priority: is.oneOf(...mailPriorities),
  balance: is.oneOf(...balances),
  key: { ...is.text, refusesNull: true },
  isFor: is.callback,
  isRepeatable: is.flag,
  isJoined: is.flag,
  trace: is.text,
}

export class Anycast {
  readonly #parts: AnycastParts
  readonly #turns: Turns
  readonly #failover: Failover

  constructor(parts: AnycastParts) {
    this.#parts = parts
    this.#turns = new Turns(parts.random)
    this.#failover = new Failover(parts.fabric, parts.clock)
  }

  async call(
    topic: string,
    type: string,
    payload: unknown,
    options: AnycastOptions,
  ): Promise<Received> {
    const choice = this.#choice(topic, type, options)
    const { stallMs, timeoutMs = stallMs === undefined ? this.#parts.timeoutMs : undefined } =
      options
    const searching = this.#search(topic, { ...options, timeoutMs })
    const left = searching === undefined ? timeoutMs : await searching
    this.#requireWhole(topic, options)
    return await this.#failover.request(choice, payload, {
      ...forRequest(options),
      timeoutMs: left,
    })
  }

  stream(
    topic: string,
    type: string,
    payload: unknown,
    options: AnycastOptions,
  ): AsyncGenerator<Received> {
    const choice = this.#choice(topic, type, options)
    const open = (timeoutMs: number | undefined) => {
      this.#requireWhole(topic, options)
      return this.#failover.stream(choice, payload, { ...forRequest(options), timeoutMs })
    }
    const searching = this.#search(topic, options)
    if (searching === undefined) return open(options.timeoutMs)
    // The caller may never read the stream.
    searching.catch(() => {})
    return (async function* () {
      yield* open(await searching)
    })()
  }

  /** Resolves to what is left of the time limit. Undefined if the known subscribers will do. */
  #search(topic: string, options: AnycastOptions): Promise<number | undefined> | undefined {
    const { members, clock } = this.#parts
    const { signal, timeoutMs } = options
    const searching = members.prepare(tagOf(topicId(topic)))
    if (searching === undefined) return undefined
    const startMs = clock.monotonicMs()
    const limit = timeoutMs === undefined || timeoutMs === Infinity ? {} : { timeoutMs }
    const what = `the search for the subscribers of "${topic}"`
    return withDeadline(searching, { ...limit, clock, signal, what }).then(
      () => timeoutMs && Math.max(1, timeoutMs - (clock.monotonicMs() - startMs)),
    )
  }

  /** Callers that see different parts of a pool would send one key to different workers. */
  #requireWhole(topic: string, { key }: AnycastOptions): void {
    if (key === undefined || !this.#parts.members.isPartial(tagOf(topicId(topic)))) return
    const hint = 'leave out the key, or split the pool into topics of fewer than 32 workers'
    throw misuse(`"${topic}" has more subscribers than a bounded view knows; ${hint}`)
  }

  #choice(topic: string, type: string, options: CallOptions): PeerChoice {
    checkOptions<AnycastOptions>('mesh.anycast', options, anycastRules)
    requireTopic(topic)
    const { key, isFor = () => true, timeoutMs = Infinity } = options
    const balance = balanceOf(options)
    if (!(timeoutMs > 0)) throw misuse('timeoutMs must be a positive number')
    requireType(this.#parts.fabric.types, type)
    const tag = tagOf(topicId(topic))
    const local = options[localPool]
    const self = { agent: this.#parts.fabric.id, state: 'alive', roundTripMs: 0 } as Member
    const members = () => {
      const peers = this.#parts.members.reachable(tag)
      const all = local?.serves(topic, type) ? [...peers, self] : peers
      return all.filter(({ agent }) => checkedVerdict('isFor', isFor(agent)))
    }
    return {
      local,
      subject: { type, about: resourceOfTopic(topic) },
      isSticky: key !== undefined,
      order: () => {
        const ordered = this.#turns.order(members(), balance, { topic, key })
        // A suspicion is often refuted, so it moves no key.
        if (key === undefined) ordered.sort((a, b) => doubtOf(a) - doubtOf(b))
        return ordered.map(({ agent }) => agent)
      },
      count: (agent: AgentId) => this.#turns.ask(agent, { topic }),
      none: (cause: unknown) => {
        const message = `no subscriber of "${topic}" can be reached; list them with: myelin services`
        return new FabricError('FABRIC_NO_SUBSCRIBER', message, { cause, kind: 'recoverable' })
      },
    }
  }

  /** A member that has left may still finish its calls. */
  gone(agent: AgentId, hasFailed: boolean): void {
    this.#turns.forget(agent)
    if (hasFailed) this.#failover.failed(agent)
  }
}

function doubtOf({ state }: Member): number {
  return state === 'suspect' ? 1 : 0
}

/** Leaves out the options that choose the peer. */
function forRequest(options: AnycastOptions): AnycastOptions {
  const { timeoutMs, stallMs, signal, priority, isRepeatable, isJoined, trace } = options
  return { timeoutMs, stallMs, signal, priority, isRepeatable, isJoined, trace }
}

function balanceOf({ key, balance }: AnycastOptions): Balance {
  if (key === undefined) {
    if (balance === 'consistent-hash') throw misuse('the balance consistent-hash needs a key')
    return balance ?? 'nearest'
  }
  if (balance === undefined || balance === 'consistent-hash') return 'consistent-hash'
  throw misuse(`a key chooses the subscriber by itself; leave out the balance ${balance}`)
}

function misuse(message: string): FabricError {
  return new FabricError('FABRIC_OPTION', message, { kind: 'usage' })
}
