// An agent that joins with a token for the whole swarm is introduced to all others that joined in
// this way, and they to it. The agent that created the tokens makes the introductions. Trust that
// comes from an introduction ends with the trust in the introducer.
//
// The message `introductions` contains peer records. Its field `members` has the keys of the whole
// swarm, 32 bytes each. An agent that is not among them has left the swarm.

import { type Clock, concatBytes, describeError, type Logger, Mutex } from '@myelin/base'
import {
  type AgentId,
  agentIdOf,
  checkPeerRecordTime,
  decodePeerRecord,
  isOnlyRelay,
  type PeerRecord,
  publicKeyOf,
  rolesOr,
  type TrustEntry,
} from '@myelin/identity'
import type { Discovery, DiscoveryHost } from '@myelin/overlay'
import { checks, introductionsTypeName, schemaType } from '@myelin/wire'
import type { AgentCore } from '../core.ts'

/** Larger swarms should use a mesh key. */
const membersMax = 1000
/** Limit for one message, which must fit an agent that accepts no more than 64 KiB. */
const recordsMax = 16
const keyBytes = 32
const skewMs = 300_000
const lifetimeMs = Number.POSITIVE_INFINITY

interface Introduction {
  records: Uint8Array[]
  members?: Uint8Array | undefined
}

const introductionType = schemaType<Introduction>({
  name: introductionsTypeName,
  schema: {
    records: checks.listOf(checks.bytes(), recordsMax),
    members: checks.optional(checks.bytes()),
  },
  relate: ({ members }) =>
    members !== undefined &&
    (members.length % keyBytes !== 0 || members.length > membersMax * keyBytes)
      ? 'members_invalid'
      : undefined,
})

export interface IntroductionParts {
  agent(): Pick<AgentCore, 'fabric' | 'trust'>
  /** True if an operator or an alarm keeps the agent out. */
  isBlocked(agent: AgentId): boolean
  readonly clock: Clock
  readonly logger: Logger
}

/** Both roles: the agent that created the tokens, and those that joined with them. */
export class Introductions implements Discovery {
  readonly name = 'introduction'
  readonly #parts: IntroductionParts
  /** The record of each member that the others have. */
  readonly #told = new Map<AgentId, number>()
  #host: DiscoveryHost | undefined
  /** Messages are handled one after the other, because two may concern the same agent. */
  readonly #mutex = new Mutex()

  constructor(parts: IntroductionParts) {
    this.#parts = parts
  }

  async start(host: DiscoveryHost): Promise<AsyncDisposable> {
    const agent = this.#parts.agent()
    this.#host = host
    for (const { agent: id, introducedBy } of agent.trust.list()) {
      const { addresses = [], record } = agent.fabric.known(id) ?? {}
      if (introducedBy !== undefined) host.seen({ agent: id, addresses, record, lifetimeMs })
    }
    const open = new DisposableStack()
    open.use(
      agent.fabric.watchPeers((event) => event.kind === 'connected' && this.#greet(event.peer)),
    )
    // The agent has listened while its features opened.
    for (const peer of agent.fabric.peers()) this.#greet(peer)
    open.use(
      agent.trust.watch((id, before, change) => {
        if (change === 'added') return
        if (before?.swarm === 'member') this.#dismiss(id)
        for (const one of this.#introducedBy(id)) void this.#forget(one)
      }),
    )
    return { [Symbol.asyncDispose]: async () => open.dispose() }
  }

  /** Handles what a peer says about others. It counts only if this agent has joined the swarm of that peer. */
  take(from: AgentId, payload: Uint8Array): void {
    const { logger } = this.#parts
    const decoded = introductionType.decode(payload)
    const failed = (reason: string) =>
      logger.log('warn', 'introduction-failed', { agent: from, reason })
    if (!decoded.ok) failed(decoded.fault)
    else {
      this.#mutex
        .run(() => this.#take(from, decoded.value))
        .catch((error: unknown) => failed(describeError(error)))
    }
  }

  async #take(from: AgentId, { records, members }: Introduction): Promise<void> {
    const { agent, clock } = this.#parts
    const introducer = agent().trust.get(from)
    if (introducer?.swarm !== 'host') return
    const present = members && idsOf(members)
    for (const one of this.#introducedBy(from))
      if (present?.has(one.agent) === false) await this.#forget(one)
    const introduced = new Set(this.#introducedBy(from).map((one) => one.agent))
    for (const bytes of records) {
      const record = decodePeerRecord(bytes)
      if (!record.ok || checkPeerRecordTime(record.value, clock.wallMs(), skewMs) !== undefined)
        continue
      const { agent: id } = record.value
      if (!introduced.has(id) && introduced.size >= membersMax) throw new Error('too many members')
      await this.#meet(introducer, record.value)
      if (agent().trust.get(id)?.introducedBy === from) introduced.add(id)
    }
  }

  async #meet(introducer: TrustEntry, record: PeerRecord): Promise<void> {
    const { agent: self, isBlocked, clock } = this.#parts
    const agent = self()
    const { agent: by, hasDefaultRoles } = introducer
    const { agent: id, addresses, staticKey } = record
    if (id === agent.fabric.id || isBlocked(id)) return
    agent.fabric.learn({ agent: id, addresses, staticKey, record, heardFrom: by })
    const before = agent.trust.get(id)
    if (before === undefined || isOnlyRelay(before)) {
      const addedMs = clock.wallMs()
      const roles = rolesOr(hasDefaultRoles ? undefined : introducer.roles)
      await agent.trust.add({ agent: id, ...roles, source: 'token', introducedBy: by, addedMs })
    }
    this.#host?.seen({
      agent: id,
      addresses: agent.fabric.known(id)?.addresses ?? [],
      record,
      lifetimeMs,
    })
  }

  async #forget({ agent: id }: TrustEntry): Promise<void> {
    this.#host?.gone(id)
    await this.#parts.agent().trust.lapse(id)
  }

  #introducedBy(id: AgentId): TrustEntry[] {
    const { trust } = this.#parts.agent()
    return trust.list().filter(({ introducedBy }) => introducedBy === id)
  }

  /** Introduces all other members to one that has connected, and introduces it to them if its record is new. */
  #greet({ agent: id }: { readonly agent: AgentId }): void {
    const agent = this.#parts.agent()
    if (agent.trust.get(id)?.swarm !== 'member') return
    this.#tellMembers(id)
    const record = agent.fabric.known(id)?.record
    if (record === undefined || this.#told.get(id) === record.sequence) return
    this.#told.set(id, record.sequence)
    for (const other of this.#membersBut(id)) this.#tell(other, { records: [record.encoded] })
  }

  #dismiss(id: AgentId): void {
    this.#told.delete(id)
    for (const other of this.#membersBut(id)) this.#tellMembers(other)
  }

  #tellMembers(to: AgentId): void {
    const agent = this.#parts.agent()
    const others = this.#membersBut(to)
    this.#tell(to, { records: [], members: concatBytes(...others.map(publicKeyOf)) })
    const records = others.flatMap((id) => agent.fabric.known(id)?.record?.encoded ?? [])
    for (let from = 0; from < records.length; from += recordsMax)
      this.#tell(to, { records: records.slice(from, from + recordsMax) })
  }

  #membersBut(id: AgentId): AgentId[] {
    const entries = this.#parts.agent().trust.list()
    const members = entries.filter((one) => one.swarm === 'member' && one.agent !== id)
    return members.slice(0, membersMax).map(({ agent }) => agent)
  }

  #tell(to: AgentId, introduction: Introduction): void {
    const { agent, logger } = this.#parts
    try {
      agent().fabric.introduce(to, introductionType.encode(introduction))
    } catch (error) {
      // It gets everything again with its next session.
      logger.log('debug', 'introduction-failed', { agent: to, reason: describeError(error) })
    }
  }
}

function idsOf(members: Uint8Array): Set<AgentId> {
  const ids = new Set<AgentId>()
  for (let at = 0; at < members.length; at += keyBytes)
    ids.add(agentIdOf(members.subarray(at, at + keyBytes)))
  return ids
}
