// The groups of an agent in memory and in the store: it creates, opens and removes them.

import { ok, type Result } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import type { ClientState } from 'ts-mls/clientState.js'
import { type CiphersuiteImpl, ciphersuites } from 'ts-mls/crypto/ciphersuite.js'
import { deterministicOrder } from './epochs/commit-order.ts'
import type { Epoch } from './epochs/epoch.ts'
import { GroupError } from './errors.ts'
import { Group, type GroupState } from './group.ts'
import { groupsMax } from './limits.ts'
import { type EpochParts, Epochs } from './membership/epochs.ts'
import { WaitingFrames } from './membership/waiting-frames.ts'
import type { GroupFrame } from './messages/frame.ts'
import type { GroupParts } from './ports.ts'
import type { RenewalRegistry } from './renewal/renewal-registry.ts'
import { type Changes, GroupRecords } from './storage/group-records.ts'
import { cipherSuite } from './suite/cipher-suite.ts'

/** X-Wing, so that quantum computers cannot decrypt recorded messages later. */
export const defaultSuite = 83
/** Suites in which members sign with Ed25519, as agents do. */
export const agentSuites: readonly number[] = [1, 3, defaultSuite]

export class GroupShelf {
  /** The groups that were set aside when they were loaded. */
  readonly damaged: Set<string> = new Set()
  readonly #parts: GroupParts
  readonly #host: GroupState['host']
  /** Called with each group before it is used. */
  readonly #prepare: (group: Group) => void
  readonly #registry: RenewalRegistry
  readonly #groups = new Map<string, Group>()
  /** Frames of groups that this agent is about to join. */
  readonly #early = new Map<string, WaitingFrames>()

  constructor(
    parts: GroupParts,
    registry: RenewalRegistry,
    {
      prepare,
      ...host
    }: Pick<GroupState['host'], 'invite' | 'withdraw' | 'elect'> & { prepare(group: Group): void },
  ) {
    this.#parts = parts
    this.#registry = registry
    this.#host = {
      ...host,
      generationsOf: (group) => this.generationsOf(group),
      isAnnouncer: ({ id }, agent) =>
        registry.renewalsOf(id).some(({ by, isJoined }) => by === agent && !isJoined),
    }
    this.#prepare = prepare
  }

  list(): readonly Group[] {
    return [...this.#groups.values()]
  }

  get(id: string): Group | undefined {
    return this.#groups.get(id)
  }

  /** A group with those that it renews and that renew it, the oldest first. */
  generationsOf(group: Group): readonly Group[] {
    const chain = this.#registry.chainOf(group.id)
    // A group that is being opened is not listed yet.
    const all = chain.flatMap((id) => (id === group.id ? group : (this.#groups.get(id) ?? [])))
    return all.includes(group) ? all : [group]
  }

  /** Adds a new group, with the frames that have arrived for it before. */
  async begin(id: string, suite: CiphersuiteImpl, state: ClientState): Promise<Group> {
    const epochs = Epochs.begin(this.#epochParts(suite), state)
    const records = new GroupRecords(id, this.#parts.logger)
    const loaded = await records.read(this.#parts.store)
    const group = new Group(this.#parts, {
      id,
      suite,
      epochs,
      records,
      loaded,
      host: this.#host,
    })
    this.#prepare(group)
    await group.keep()
    this.#groups.set(id, group)
    this.#early.delete(id)
    this.damaged.delete(id)
    return group
  }

  /** Opens a stored group, which `keep` then starts. One whose keys are damaged is set aside, so that the others open. */
  async load(id: string): Promise<void> {
    const { store, logger } = this.#parts
    const records = new GroupRecords(id, logger)
    const loaded = await records.read(store)
    // Creating this group was interrupted.
    if (![...loaded.keys()].some((name) => name.startsWith('epoch'))) return
    let group: Group
    try {
      const known = records.loadEpochs(loaded)
      const suite = this.suite(ciphersuites[(known[0] as Epoch).state.groupContext.cipherSuite])
      const epochs = new Epochs(this.#epochParts(suite), known)
      group = new Group(this.#parts, { id, suite, epochs, records, loaded, host: this.#host })
    } catch {
      const advice = 'its records are damaged; ask a member to invite this agent again'
      logger.log('error', 'group-set-aside', { group: id, advice })
      this.damaged.add(id)
      return await records.setAside(store, loaded)
    }
    this.#prepare(group)
    this.#groups.set(id, group)
  }

  /** Deletes a group with its keys. */
  async remove(group: Group): Promise<void> {
    await group.close()
    this.#groups.delete(group.id)
    await new GroupRecords(group.id, this.#parts.logger).remove(this.#parts.store)
    await this.#registry.forget(group.id, (id) => this.#groups.has(id))
  }

  /** Keeps a frame for a group that this agent is about to join. */
  async keepEarly(from: AgentId, frame: GroupFrame): Promise<Result<'waiting', never>> {
    const changes: Changes = new Map()
    const waiting = await this.#earlyOf(frame.group)
    waiting.add({ from, frame }, changes)
    await this.#parts.store.write(changes)
    return ok('waiting')
  }

  /** Deletes the frames of a group that this agent will not join after all. */
  async dropEarly(id: string): Promise<void> {
    if (this.#groups.has(id)) return
    this.#early.delete(id)
    const frames = await this.#parts.store.read(`${id}/waiting/`)
    if (frames.length > 0)
      await this.#parts.store.write(new Map(frames.map(([key]) => [key, undefined])))
  }

  async #earlyOf(id: string): Promise<WaitingFrames> {
    const records = new GroupRecords(id, this.#parts.logger)
    const waiting =
      this.#early.get(id) ?? new WaitingFrames(records, await records.read(this.#parts.store))
    this.#early.set(id, waiting)
    return waiting
  }

  suite(number: number): CiphersuiteImpl {
    if (agentSuites.includes(number))
      return cipherSuite(number, { random: this.#parts.random, signer: this.#parts.self })
    const message = `agents cannot sign in cipher suite ${number}; use one of ${agentSuites.join(', ')}`
    throw new GroupError('GROUP_SUITE', message, { kind: 'usage' })
  }

  requireRoom(): void {
    if (this.#groups.size < groupsMax) return
    throw new GroupError(
      'GROUP_LIMIT',
      `an agent can be in at most ${groupsMax} groups; leave one first`,
    )
  }

  #epochParts(suite: CiphersuiteImpl): EpochParts {
    const { clock, order = deterministicOrder } = this.#parts
    return { suite, clock, order }
  }
}
