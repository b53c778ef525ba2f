// A member of the simulated cluster, put together as an agent does it.

import { type Clock, silentLogger } from '@myelin/base'
import {
  CoordinationStore,
  encodeCommand,
  memoryStorage,
  PbftReplica,
  type StateMachine,
  StoreMember,
  type StoreRequest,
  type StoreResult,
  TimedStore,
  termMsMax,
} from '@myelin/consensus'
import type { Host, SeededRandom, Simulation } from '@myelin/testkit'
import { simulatedKeys } from '../pbft/keys.ts'
import type { Ledger } from './ledger.ts'

export const names: readonly string[] = ['a', 'b', 'c', 'd']
export const lockKeys: readonly string[] = ['printer', 'backup']

const hourMs = 3_600_000

export interface MemberParts {
  readonly simulation: Simulation
  readonly ledger: Ledger
  readonly members: ReadonlyMap<string, Member>
}

export class Member {
  readonly name: string
  store = new CoordinationStore()
  readonly #parts: MemberParts
  /** The version that a liar shows. Undefined for an honest member. */
  readonly #lies: { readonly version: number } | undefined
  readonly #storage = memoryStorage()
  #host: Host | undefined
  #replica: PbftReplica | undefined
  #member: StoreMember | undefined

  constructor(name: string, parts: MemberParts, lies: { readonly version: number } | undefined) {
    this.name = name
    this.#parts = parts
    this.#lies = lies
  }

  get clock(): Clock {
    return this.#parts.simulation.host(this.name).clock
  }

  /** Whether it has applied what made the cluster check authors. */
  get isRunning(): boolean {
    return this.store.checksAuthors
  }

  /**
   * Who has a lock or an open proposal in its copy. What the liar has begun before the change-over
   * can have hours left that are within the bound, and a run does not wait for those.
   */
  get holders(): readonly string[] {
    return this.store.terms
      .filter(({ revision, forMs }) => !(revision < 0 && forMs > hourMs && forMs <= termMsMax))
      .map(({ holder }) => holder)
  }

  async start(): Promise<void> {
    this.crash()
    const { simulation, members } = this.#parts
    const id = this.name
    this.#host = simulation.host(id)
    const { clock } = this.#host
    const logger = silentLogger
    this.store = new CoordinationStore()
    const machine = new TimedStore(this.store, clock)
    const replica = await PbftReplica.open({
      id,
      cluster: 'simulated',
      members: names,
      keys: simulatedKeys(id),
      clock,
      logger,
      storage: this.#storage,
      machine: this.#watched(machine),
      options: { checkpointEvery: 32, window: 64, ...(this.#lies && { timeoutMs: 300 }) },
      transport: {
        send: (to, message) =>
          void simulation.network.carry(id, to, () => {
            const receiver = members.get(to) as Member
            receiver.#replica?.receive(id, message)
          }),
      },
    })
    this.#replica = replica
    if (this.#lies !== undefined) return
    const isLeader = () => replica.status.primary === id
    const versions = () => replica.status
    this.#member = new StoreMember({ id, machine, replica, isLeader, versions, clock, logger })
  }

  crash(): void {
    this.#host?.crash()
    this.#replica = undefined
  }

  do(request: StoreRequest): Promise<StoreResult> {
    return (this.#member as StoreMember).do(request)
  }

  async voteOnSome(random: SeededRandom): Promise<void> {
    const by = this.name
    const votes = [...this.store.decisions]
      .filter(([, { outcome, votes }]) => outcome === 'open' && !(by in votes))
      .map(([id, { topic }]) => {
        const isFor = random.chance(0.6)
        const of = this.store.revisionOf(id)
        this.#parts.ledger.voting(topic, by, isFor)
        return this.do({ op: 'vote', id, by, isFor, ...(of !== undefined && { of }) })
      })
    await Promise.all(votes)
  }

  sendAny(command: Uint8Array): void {
    this.#replica?.propose(command).catch(() => {})
  }

  takeId(id: string): void {
    const proposal = { id, by: this.name, topic: 'taken', value: Uint8Array.of(2), voters: names }
    this.sendAny(encodeCommand({ op: 'propose', ...proposal, ttlMs: 500, nowMs: 0 }))
  }

  /** The liar orders whatever it likes, and the ledger sees each step of the others. */
  #watched(machine: TimedStore): StateMachine {
    const { ledger } = this.#parts
    const whole = {
      snapshot: () => machine.snapshot(),
      restore: (snapshot: Uint8Array) => machine.restore(snapshot),
    }
    if (this.#lies !== undefined)
      return { ...whole, ...this.#lies, apply: (...step) => machine.apply(...step) }
    return {
      ...whole,
      version: machine.version,
      admits: (command, origin) => machine.admits(command, origin),
      apply: (command, index, origin) =>
        ledger.applying(machine.store, index, () => machine.apply(command, index, origin)),
    }
  }
}
