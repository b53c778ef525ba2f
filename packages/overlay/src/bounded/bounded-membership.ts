// The membership of a mesh of any size. A member keeps sessions with a few neighbours, and finds
// others in a distributed hash table when it needs them (docs/guides/networks/large-meshes.md).
//
// Pure: clock, random numbers, signatures and connections are passed in.

import { ok, type Result, withDeadline } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import type { TopicTag } from '../gossip/topic.ts'
import { Kademlia } from '../kademlia/kademlia.ts'
import { agentKey, type Key, keysOf } from '../kademlia/keys.ts'
import { replication, republishMs } from '../kademlia/limits.ts'
import {
  type Draft,
  encodeRouting,
  flags,
  hasFlag,
  type RoutingMessage,
} from '../kademlia/message.ts'
import { type Answered, Requests } from '../kademlia/requests.ts'
import { memberOf } from '../membership/member-table.ts'
import type { MembershipFault } from '../membership/membership.ts'
import { OwnPresence } from '../membership/own-presence.ts'
import { type Member, membershipDefaults } from '../membership/ports.ts'
import { type Presence, saysTheSame } from '../membership/presence.ts'
import { Finder } from './finder.ts'
import { answerTimeout, farewell, republishSoonMs, slowAnswer } from './limits.ts'
import { Neighbours } from './neighbours.ts'
import type { BoundedParts } from './ports.ts'
import { Probes } from './probes.ts'
import { Publications } from './publications.ts'
import { Reception } from './reception.ts'
import { Seeds } from './seeds.ts'
import { View } from './view.ts'

export class BoundedMembership {
  readonly finder: Finder
  readonly #parts: BoundedParts
  readonly #view: View
  readonly #own: OwnPresence
  readonly #reception: Reception
  readonly #requests: Requests
  readonly #kademlia: Kademlia
  readonly #neighbours: Neighbours
  readonly #probes: Probes
  readonly #seeds: Seeds
  readonly #publications: Publications
  readonly #connected = new Set<AgentId>()
  #hasSeeds = false
  #isClosed = false

  constructor(parts: BoundedParts) {
    const { agent, clock, random, signer, describe, book, progress = () => 0 } = parts
    const probeMs = parts.options?.probeMs ?? membershipDefaults.probeMs
    this.#parts = parts
    const isSeed = (id: AgentId) => this.#seeds.has(id)
    const view = new View(parts, isSeed)
    this.#view = view
    const { table, store, list } = view
    const common = {
      agent,
      clock,
      random,
      table,
      store,
      list,
      probeMs,
      slowMs: slowAnswer * probeMs,
    }
    const changed = (presence: Presence, old?: Presence) => this.#announced(presence, old)
    this.#own = new OwnPresence({ agent, signer, clock, describe, changed })
    const say = (to: AgentId, draft: Draft) => this.#say(to, draft)
    const requests = new Requests({ clock, timeoutMs: answerTimeout * probeMs, progress, say })
    this.#requests = requests
    const isExpected = (from: AgentId, number: number) => !!requests.requestOf(from, number)
    this.#reception = new Reception({ clock, book, isExpected })
    const neighbours = new Neighbours({
      ...common,
      probe: (member) => probes.call(member, { isDirect: true }),
      isSeed,
      added: (id) => parts.neighboured?.(id),
    })
    this.#neighbours = neighbours
    const probes: Probes = new Probes({
      ...common,
      requests,
      neighbours,
      isConnected: (id) => this.#connected.has(id),
      learn: parts.learn,
      topicPeers: parts.topicPeers,
      failed: (id, incarnation) => this.#ended(id, incarnation, 'failed'),
      tick: () => this.#tick(),
    })
    this.#probes = probes
    const kademlia = new Kademlia({
      ...common,
      isUsable: (member) => view.isUsable(member),
      isNeighbour: (id) => neighbours.has(id),
      ask: (server, draft, answered) => this.#ask(server, draft, answered),
    })
    this.#kademlia = kademlia
    const isJoining = () => this.#seeds.isEntering || this.#publications.isJoining
    const isOnlyServer = () => table.size === 0 && (!this.#hasSeeds || this.neighbours().length > 0)
    const finding = { view, kademlia, probes, requests, isJoining, isOnlyServer }
    this.finder = new Finder({ ...parts, ...common, ...finding })
    this.#seeds = new Seeds({
      ...common,
      isAlone: () => table.size === 0,
      enter: (id, done) => this.#enter(id, done),
      tried: () => this.finder.searches.resume(),
    })
    this.#publications = new Publications({
      ...common,
      kademlia,
      own: () => this.#own.current,
      isServer: () => view.ownFlags !== 0,
      begun: () => {
        this.#own.announce(this.#own.current?.isLeaving)
        neighbours.forgetRefusals()
        this.#seeds.round(replication * 2 ** table.depth)
      },
      placed: (isSurprised) => this.#placed(isSurprised),
      published: (key, finding) => key.startsWith('t') && this.finder.searches.keep(key, finding),
    })
  }

  start(): void {
    this.#publications.restart()
    this.#probes.start()
  }

  /** Enters through an agent that is a member or will become one. */
  join(agent: AgentId): void {
    if (agent === this.#parts.agent || this.#isClosed) return
    this.#hasSeeds = true
    this.#seeds.add(agent)
  }

  /** Call this for a peer that may be a member. Only an agent without neighbours asks it. */
  greet(agent: AgentId): void {
    const isAlone = this.#view.table.size === 0 && this.neighbours().length === 0
    if (isAlone && !this.#seeds.has(agent) && !this.#isClosed) this.#seeds.add(agent)
  }

  announce(): void {
    if (!this.#isClosed) this.#own.announce(this.#own.current?.isLeaving)
  }

  /** Tells its peers, and the members that store its name and topics, for which it waits a moment. */
  async leave(): Promise<void> {
    const holders = this.#publications.holders().slice(0, farewell.membersMax)
    const signing = this.#own.announce(true)
    if (signing !== undefined) await signing
    const told = holders.map((holder) => {
      const { promise, resolve } = Promise.withResolvers<unknown>()
      this.#parts.learn(holder)
      this.#requests.ask(holder.agent, { kind: 'ping' }, true, resolve)
      return promise
    })
    const limit = { clock: this.#parts.clock, timeoutMs: farewell.waitMs, what: 'the farewell' }
    if (told.length > 0) await withDeadline(Promise.all(told), limit).catch(() => {})
  }

  subscribes(tag: TopicTag): boolean {
    return this.#own.current?.topics.includes(tag) === true
  }

  get incarnation(): number {
    return this.#own.current?.incarnation ?? 0
  }

  /** Rises when the providers of a key may have changed. */
  get revision(): number {
    return this.#view.revision
  }

  /** How many presences this member holds: as members, as contacts and as records of others. */
  get sizes(): Record<'members' | 'contacts' | 'records', number> {
    const { list, table, store } = this.#view
    return { members: list.members().length, contacts: table.size, records: store.size }
  }

  /** Lists the members that this agent has heard lately. */
  members(): Member[] {
    return this.#view.list.members()
  }

  member(agent: AgentId): Member | undefined {
    const listed = this.#view.list.get(agent)
    return listed && memberOf(listed)
  }

  neighbours(): AgentId[] {
    return this.#neighbours.all()
  }

  /** The contacts in the routing table. */
  servers(): AgentId[] {
    return this.#view.table.all().map(({ agent }) => agent)
  }

  /** Whether this agent probes the member, and so needs its session. */
  isWatched(agent: AgentId): boolean {
    return this.#neighbours.has(agent) || [...this.#parts.topicPeers()].includes(agent)
  }

  connected(agent: AgentId): void {
    this.#connected.add(agent)
  }

  /** Call this when the last session with a peer has ended. One that was closed for being idle means nothing. */
  disconnected(agent: AgentId, wasIdle = false): void {
    if (!this.#connected.delete(agent) || this.#isClosed) return
    this.#requests.disconnected(agent)
    if (this.#neighbours.has(agent)) this.#republishAsClient()
    if (this.#view.list.isAlive(agent) && (!wasIdle || this.isWatched(agent)))
      this.#probes.doubt(agent)
  }

  /** Call this when no session with a member could be opened. */
  unreachable(agent: AgentId): void {
    this.#requests.unreachable(agent)
  }

  /** Call this when another message than those of membership could not be sent to a member. */
  doubt(agent: AgentId): void {
    if (!this.#requests.isAsking(agent)) this.#probes.probe(agent)
  }

  /** Call this when the agent has called a member for a reason of its own, so that it is listed. */
  meet(agent: AgentId): void {
    if (!this.#view.list.isAlive(agent)) this.doubt(agent)
  }

  /** Forgets an agent that may not be a member any more. `admits` keeps it out. */
  evict(agent: AgentId): void {
    this.#ended(agent, 0, 'left')
    this.#view.list.delete(agent)
    this.#seeds.remove(agent)
  }

  /** Handles a message from an authenticated peer. */
  receive(from: AgentId, bytes: Uint8Array): Result<undefined, MembershipFault> {
    if (this.#isClosed) return ok(undefined)
    const opened = this.#reception.open(from, bytes)
    if (!opened.ok) return opened
    const message = opened.value
    if (message === undefined || this.#parts.admits?.(message.sender) === false)
      return ok(undefined)
    const { kind, number, sender } = message
    if (sender.isLeaving) this.#ended(from, sender.incarnation, 'left')
    else this.#hear(message)
    if (sender.isLeaving && kind === 'ping') this.#say(from, { kind: 'answer', number })
    return ok(undefined)
  }

  close(): void {
    this.#isClosed = true
    const timed = [this.#own, this.#requests, this.#seeds, this.#publications, this.#probes]
    for (const part of [...timed, this.finder.searches]) part.close()
  }

  #hear(message: RoutingMessage): void {
    const { kind, number, sender } = message
    const { agent: from } = sender
    const { table } = this.#view
    const wasAlone = table.size === 0
    const request = kind === 'answer' ? this.#requests.requestOf(from, number) : undefined
    const isHandedOver = hasFlag({ flags: request?.flags ?? 0 }, 'handOver')
    if (wasAlone && hasFlag(message, 'server')) this.#view.list.forgetFailures()
    this.#view.heard(message, isHandedOver)
    if (this.#seeds.found(from)) this.#republishAsClient()
    if (kind === 'ping' || kind === 'find') {
      const answer = kind === 'ping' ? this.#pinged(message) : this.#kademlia.answer(message)
      const seen = this.#parts.isTranslated(sender) ? flags.translated : 0
      this.#say(from, { ...answer, number, flags: (answer.flags ?? 0) | seen })
      if (kind === 'find' && hasFlag(message, 'providers')) this.finder.examine(message.key)
    }
    if (wasAlone && table.size > 0) this.#publications.restart()
    else if (kind === 'news' && hasFlag(message, 'refresh') && this.#neighbours.has(from))
      this.#publications.hurry()
    if (kind === 'answer') this.#requests.answered(from, message)
  }

  /** A lookup of a neighbour's id ends here, also if it has published its id elsewhere. */
  #pinged(ping: RoutingMessage): Draft {
    const { list, store } = this.#view
    const { sender } = ping
    if (!this.#neighbours.pinged(ping, list.get(sender.agent)?.isServer === true))
      return { kind: 'answer' }
    if (hasFlag(ping, 'near')) store.add({ key: keysOf(sender)[0] as Key, presence: sender })
    return { kind: 'answer', flags: flags.neighbour }
  }

  #say(to: AgentId, draft: Draft): void {
    const sender = this.#own.current
    const all = (draft.flags ?? 0) | this.#view.ownFlags
    if (sender !== undefined) this.#parts.send(to, encodeRouting(sender, { ...draft, flags: all }))
  }

  #ask(server: Presence, draft: Draft, answered: Answered): void {
    const { agent, incarnation } = server
    this.#parts.learn(server)
    this.#requests.ask(agent, draft, true, (answer) => {
      if (answer === undefined) {
        this.#view.ended(agent, incarnation)
        if (this.#view.list.isAlive(agent)) this.#probes.probe(agent)
        this.#seeds.check()
      }
      answered(answer)
    })
  }

  #enter(agent: AgentId, done: (hasAnswered: boolean) => void): void {
    const isFirst = this.#view.table.size === 0
    const key = agentKey(this.#parts.agent)
    this.#requests.ask(agent, { kind: 'find', key }, true, (answer) => {
      if (answer !== undefined && !isFirst) this.#publications.placeAmong(answer.contacts)
      done(answer !== undefined)
    })
  }

  #placed(isSurprised: boolean): void {
    this.#neighbours.review()
    this.finder.searches.resume()
    for (const agent of isSurprised ? this.neighbours() : [])
      this.#say(agent, { kind: 'news', flags: flags.refresh })
  }

  #announced(presence: Presence, old: Presence | undefined): void {
    if (old === undefined || saysTheSame(presence, old)) return
    for (const agent of this.#connected)
      if (this.#view.list.isAlive(agent)) this.#say(agent, { kind: 'news' })
    const isMoved = presence.addresses.join() !== old.addresses.join()
    const [before, now] = [keysOf(old), keysOf(presence)]
    const isChanged = (key: Key) => isMoved || before.includes(key) !== now.includes(key)
    if (!presence.isLeaving) this.#publications.publish([...now, ...before].filter(isChanged))
  }

  /** A hub that restarts gets only a few records from the others. */
  #republishAsClient(): void {
    if (this.#view.ownFlags === 0) this.#publications.soon(republishSoonMs)
  }

  #ended(agent: AgentId, incarnation: number, state: 'failed' | 'left'): void {
    this.#view.ended(agent, incarnation, state)
    if (state === 'left') this.#requests.unreachable(agent)
    if (this.#neighbours.drop(agent) && state === 'failed') this.#seeds.lose(agent)
    this.finder.searches.forget(agent)
    this.#parts.ended?.(agent)
    this.#seeds.check()
  }

  #tick(): void {
    // Timers stand still while a machine sleeps, but records expire.
    const ageMs = this.#parts.clock.wallMs() - this.incarnation
    if (ageMs > republishMs.most + republishSoonMs) this.#publications.restart()
    this.#view.expire((agent) => this.#connected.has(agent) || this.#neighbours.has(agent))
    this.#neighbours.review()
    this.#seeds.check()
  }
}
