// Memberships on simulated hosts whose messages get lost, doubled and overtaken like datagrams, although sessions would not
// let them: what holds here holds there. Hosts can stand still for a while, as a machine does that swaps or sleeps.

import type { Clock, Timer } from '@myelin/base'
import { type AgentId, AgentKeys } from '@myelin/identity'
import {
  ClaimBook,
  type Member,
  Membership,
  type MembershipEventKind,
  type MembershipOptions,
  type TopicTag,
} from '@myelin/overlay'
import type { Simulation } from '@myelin/testkit'

export interface ClusterMember {
  readonly name: string
  readonly keys: AgentKeys
  readonly membership: Membership
  /** What it was told, by kind. */
  readonly told: Record<MembershipEventKind, number>
  /** Told of each that has failed or left. */
  lost?: (agent: AgentId) => void
  isUp: boolean
  /** What waits while the host stands still. */
  backlog: (() => void)[] | undefined
  bytesSent: number
  messagesSent: number
}

export class MemberCluster {
  readonly members: ClusterMember[] = []
  /** What somebody keeps to himself. */
  withholds: (from: ClusterMember, to: ClusterMember, message: Uint8Array) => boolean = () => false
  /** Told of each message, also of one that gets lost. */
  onSend: (from: AgentId, to: AgentId, bytes: number) => void = () => {}
  /** The addresses and topics that a member announces. */
  describe = (name: string, _agent: AgentId): { addresses: string[]; topics: TopicTag[] } => ({
    addresses: [`/memory/${name}.1`],
    topics: [],
  })
  /** How often somebody thought that a member had failed that had not. */
  falseFailures = 0
  readonly #simulation: Simulation
  readonly #options: MembershipOptions
  /** Shared: a claim is verified once for all. */
  readonly #book = new ClaimBook({ rememberedMax: 100_000 })
  readonly #byAgent = new Map<string, ClusterMember>()

  constructor(simulation: Simulation, options: MembershipOptions = {}) {
    this.#simulation = simulation
    this.#options = options
  }

  get living(): ClusterMember[] {
    return this.members.filter(({ isUp }) => isUp)
  }

  /** Starts a member that enters by way of others. */
  add(name: string, doors: readonly ClusterMember[] = [], keys?: AgentKeys): ClusterMember {
    const host = this.#simulation.host(name)
    const own = keys ?? AgentKeys.generate(host.random)
    const told = { joined: 0, updated: 0, suspected: 0, failed: 0, left: 0 }
    const { random } = host
    const membership = new Membership({
      agent: own.agent,
      signer: own,
      clock: this.#pausable(host.clock, () => member),
      random,
      options: this.#options,
      book: this.#book,
      send: (to, message) => this.#send(member, this.#byAgent.get(to), message),
      tell: ({ kind, member: { agent } }) => {
        told[kind] += 1
        if (kind === 'failed' || kind === 'left') member.lost?.(agent)
        if (kind === 'failed' && this.#byAgent.get(agent)?.isUp) this.falseFailures += 1
      },
      describe: () => ({ name, recordSequence: 1, ...this.describe(name, own.agent) }),
    })
    const [backlog, bytesSent, messagesSent] = [undefined, 0, 0]
    const counts = { isUp: true, backlog, bytesSent, messagesSent }
    const member: ClusterMember = { name, keys: own, membership, told, ...counts }
    this.members.push(member)
    this.#byAgent.set(own.agent, member)
    membership.start()
    for (const door of doors) membership.join(door.keys.agent)
    return member
  }

  /** Its machine loses power. */
  crash(member: ClusterMember): void {
    member.isUp = false
    member.membership.close()
    this.#simulation.host(member.name).crash()
  }

  /** Its process stands still. */
  pause(member: ClusterMember): void {
    member.backlog ??= []
  }

  resume(member: ClusterMember): void {
    const waiting = member.backlog ?? []
    member.backlog = undefined
    for (const run of waiting) run()
  }

  /** What `one` thinks of `other`. */
  opinion(one: ClusterMember, other: ClusterMember): Member['state'] | undefined {
    return one.membership.member(other.keys.agent)?.state
  }

  /** Everybody who is there knows everybody who is there, and nobody else counts as there. */
  isAgreed(): boolean {
    const { living } = this
    // The cheap question first: most of the time somebody counts wrong.
    if (living.some(({ membership }) => membership.living !== living.length - 1)) return false
    const there = new Set<string>(living.map(({ keys }) => keys.agent))
    const isThere = ({ agent, state }: Member) =>
      state === 'failed' || state === 'left' || there.has(agent)
    return living.every(({ membership }) => membership.members().every(isThere))
  }

  /** Whatever bytes, as the word of `from`. */
  say(from: ClusterMember, to: ClusterMember, message: Uint8Array): void {
    this.#send(from, to, message)
  }

  #send(from: ClusterMember, to: ClusterMember | undefined, message: Uint8Array): void {
    from.messagesSent += 1
    from.bytesSent += message.length
    if (to === undefined || !from.isUp || this.withholds(from, to, message)) return
    this.onSend(from.keys.agent, to.keys.agent, message.length)
    const { network } = this.#simulation
    const { delayMs, jitterMs, loss, duplication } = network.link(from.name, to.name)
    const copies = network.random.chance(duplication) ? 2 : 1
    for (let copy = 0; copy < copies; copy += 1) {
      if (network.isCut(from.name, to.name) || network.random.chance(loss)) continue
      const ms = delayMs + (jitterMs > 0 ? network.random.exponential(jitterMs) : 0)
      const receive = () => {
        if (!to.isUp) return
        if (to.backlog !== undefined) to.backlog.push(receive)
        else to.membership.receive(from.keys.agent, message)
      }
      this.#simulation.schedule(ms, receive)
    }
  }

  #pausable(clock: Clock, memberOf: () => ClusterMember): Clock {
    const setTimer = (delayMs: number, callback: () => void): Timer => {
      let isCancelled = false
      const run = () => {
        const { backlog } = memberOf()
        if (isCancelled) return
        if (backlog !== undefined) backlog.push(run)
        else callback()
      }
      const timer = clock.setTimer(delayMs, run)
      return {
        cancel: () => {
          isCancelled = true
          timer.cancel()
        },
      }
    }
    return { ...clock, setTimer }
  }
}
