// Permissions at one agent: the guard with the rules of configuration and policy file, the
// detectors, and the response to their alarms.

import type { Auditing } from '@myelin/audit'
import { type Clock, choreClock, type Logger, type Random, type Timer } from '@myelin/base'
import type { CoreConfiguration } from '@myelin/config'
import { fileState } from '@myelin/config'
import type { Fabric } from '@myelin/fabric'
import { NodeError } from '@myelin/feature'
import {
  AnomalyWatch,
  Guard,
  type PeerFacts,
  type Policy,
  type PolicyEngine,
  Responder,
  type Rules,
  type SecurityLog,
  type TypeRegister,
} from '@myelin/guard'
import type { Home } from '@myelin/home'
import { KnownCertificates, PostQuantumPins } from '@myelin/home'
import type { AgentId, PeerRecord, TrustChange, TrustEntry } from '@myelin/identity'
import type { Session } from '@myelin/session'
import { restoreConfirmation, restoreHold } from '@myelin/storage'
import { splitPeer } from '@myelin/transport'
import { checkAttestedRoles, engineOf, rulesOf, rulesOfFile } from './access-rules.ts'
import type { AgentCertificates } from './certificates/agent-certificates.ts'
import { HybridPins } from './hybrid-pins.ts'
import type { MeshTrust } from './mesh-trust.ts'
import { PeerAuthorizer } from './peer-authorizer.ts'
import type { CertificateRule } from './peer-facts.ts'
import { readPolicyFile, watchPolicyFile } from './policy-file.ts'
import type { PostQuantumRule } from './post-quantum-rule.ts'
import { unmetRequirement } from './refusals.ts'
import { isRemoval, keepRevokedAgents, removalReason } from './revoked-agents.ts'
import { Visitors } from './visitors.ts'

export interface AccessParts {
  readonly configuration: CoreConfiguration
  /** Roles defined in code, instead of the default ones. */
  readonly policy: Policy | undefined
  /** A requirement of the home that this start cannot meet, so that no peer is admitted. */
  readonly unmet?: string | undefined
  readonly home: Home
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  readonly log: SecurityLog
  readonly types: TypeRegister
  /** Asked for each session, instead of the Cedar policies of the configuration. */
  readonly engine: PolicyEngine | undefined
  readonly certificates: AgentCertificates
  readonly meshTrust: MeshTrust | undefined
  /** Records decisions on peers. */
  readonly audit: Auditing | undefined
  /** Returns the newest known record of an agent. */
  recordOf(agent: AgentId): PeerRecord | undefined
  vouch(agent: AgentId): PeerFacts['trusted']
  /** Resolves with the settings of security that new rules would make void, in sentences. */
  objectionsTo(
    configuration: CoreConfiguration,
    changed: { readonly policy: Policy | undefined; readonly rules: Rules },
  ): Promise<readonly string[]>
}

const sampleMs = 1000
/** Frames and records add less than this to the bytes of a stream. */
const framingFactor = 1.1

/** Throws `NODE_CONFIGURATION` if the policy file has errors. */
export async function openAgentAccess(parts: AccessParts): Promise<AgentAccess> {
  const { configuration, policy, home, clock, logger, log, types, audit, meshTrust } = parts
  const { policyFile: path, policyCheckMs: checkMs } = configuration.access
  let base = rulesOf(configuration, policy)
  // This comes before the reading, so that a change in the meantime is read again.
  const seen = path === undefined ? '' : await fileState(path)
  const rules = path === undefined ? base : await rulesOfFile(path, base)
  checkAttestedRoles(configuration, rules.policy)
  const watching: { anomalies?: AnomalyWatch } = {}
  const guard = new Guard({
    ...rules,
    clock,
    log,
    types,
    engine: await engineOf(configuration.access.cedarFile, parts.engine),
    self: home.keys.agent,
    grantOf: (issuer) => judge.grantOf(issuer),
    isShut: (agent) => judge.isShut(agent),
    isAddressedOnly: (agent) => judge.isAddressedOnly(agent),
    isOutsider: (agent) => parts.vouch(agent)?.by === 'name',
    used: (agent, type) => watching.anomalies?.used(agent, type, clock.monotonicMs()),
  })
  const revoked = await keepRevokedAgents(guard, home.store, parts)
  const certificates = certificateRule(parts)
  const known = await KnownCertificates.open(home.store, logger)
  const pins = await HybridPins.open(home.store, logger)
  const isHeld = restoreHold(configuration.home, 'peers')
  if (isHeld())
    logger.log('warn', 'restore-unconfirmed', {
      mend: restoreConfirmation(configuration.home ?? ''),
    })
  const visitors = new Visitors(clock)
  const judge = new PeerAuthorizer({
    visitors,
    isHeld: () => parts.unmet !== undefined || isHeld(),
    ...(parts.unmet !== undefined && { held: unmetRequirement(parts.unmet) }),
    pins,
    postQuantum: {
      pins: await PostQuantumPins.open(home.store),
      peers: configuration.session.postQuantumPeers,
    },
    self: home.keys.agent,
    guard,
    trust: home.trust,
    tokens: home.tokens,
    clock,
    log,
    meshTrust,
    relays: new Set(configuration.relay.use.map((address) => splitPeer(address).peer)),
    certificates,
    known,
    recordOf: (agent) => parts.recordOf(agent),
    vouch: (agent) => parts.vouch(agent),
    audit:
      audit &&
      new (await import('./admission-audit.ts')).AdmissionAudit({
        audit,
        clock,
        isRequired: configuration.audit.mode === 'required',
        isVerified: ({ credentials }) => !!credentials && certificates.peers.counts(credentials),
      }),
  })
  const adopt = (changed: Rules) => guard.replaceRules(changed)
  let current = configuration
  const objections = (rules: Rules) => parts.objectionsTo(current, { policy, rules })
  const reload =
    path === undefined
      ? undefined
      : watchPolicyFile({ path, base: () => base, checkMs, clock, logger, adopt, objections }, seen)
  const rebase = async (changed: CoreConfiguration) => {
    current = changed
    base = rulesOf(changed, policy)
    if (path === undefined) return adopt(base)
    // If a file has errors, they have been reported, and the old rules stay in effect.
    const read = await readPolicyFile(path, base)
    if (read.ok) adopt(read.value)
  }
  const end = () => {
    reload?.[Symbol.dispose]()
    revoked[Symbol.dispose]()
    visitors[Symbol.dispose]()
    guard.close()
  }
  const settled = async () => {
    await revoked.settled()
    await known.settled()
    await pins.settled()
  }
  const { keep, refresh } = revoked
  const state = { end, rebase, settled, keep, refresh }
  const access = new AgentAccess(parts, { guard, judge, visitors }, state)
  if (configuration.response.isWatching) watching.anomalies = access.anomalies
  return access
}

function certificateRule({ configuration, certificates: { peers } }: AccessParts): CertificateRule {
  const { admission, roles, attestedRoles } = configuration.certificates
  const isRequired = admission === 'require'
  return { peers, isRequired, roles: admission === 'ignore' ? undefined : roles, attestedRoles }
}

interface AccessState {
  end(): void
  rebase(configuration: CoreConfiguration): Promise<void>
  settled(): Promise<void>
  keep(agent: AgentId): Promise<void>
  refresh(): void
}

export class AgentAccess {
  readonly guard: Guard
  /** Decides on peers, by whatever path they come. */
  readonly judge: PeerAuthorizer
  /** @internal */
  readonly visitors: Visitors
  readonly postQuantum: PostQuantumRule
  readonly responder: Responder
  readonly anomalies: AnomalyWatch
  readonly #parts: AccessParts
  readonly #state: AccessState
  /** The agents whose entries `trustByToken` is storing. */
  readonly #byToken = new Set<AgentId>()
  /** One entry for each removal that leaves the pin. Those of one agent may overlap. */
  readonly #revoking: AgentId[] = []
  readonly #watching: Disposable[] = []
  readonly #sent = new Map<
    AgentId,
    { readonly messages: number; readonly bytes: number; readonly isResting: boolean }
  >()
  #agent: Fabric | undefined
  #timer: Timer | undefined

  constructor(
    parts: AccessParts,
    {
      guard,
      judge,
      visitors,
    }: Pick<AgentAccess, 'guard' | 'judge'> & { readonly visitors: Visitors },
    state: AccessState,
  ) {
    const { log, random, home } = parts
    this.#parts = parts
    this.#state = state
    this.guard = guard
    this.judge = judge
    this.visitors = visitors
    this.postQuantum = judge.postQuantum
    const { verifier } = parts.certificates
    this.#watching.push(
      visitors.watch((agent) => judge.forget(agent)),
      judge.postQuantum.pins.watch((agent) => judge.forget(agent)),
      home.trust.watch((agent, before, change, isOurs) => {
        if (isOurs) this.#trustChanged(agent, change, before === undefined)
        // The process that changed it has admitted the agent or shut it out, which `refresh` has read.
        else this.guard.refresh()
      }),
    )
    if (parts.meshTrust) this.#watching.push(parts.meshTrust.watch(() => guard.refresh()))
    // Revocation lists, authorities and distrust change the validity of every certificate.
    this.#watching.push(verifier.watch(() => guard.refresh()))
    this.responder = new Responder({
      guard,
      log,
      peersKnown: () => Math.max(home.trust.size, this.#agent?.peers().length ?? 0),
      revoke: (agent) => void this.revoke(agent),
    })
    this.anomalies = new AnomalyWatch({
      alarm: (alarm) => void this.responder.alarmed(alarm),
      secret: random.fill(new Uint8Array(16)),
    })
  }

  /** Whether an agent that is not trusted may show a pass or a certificate in its handshake. @internal */
  get admitsUnknown(): boolean {
    const { meshTrust, configuration } = this.#parts
    return meshTrust !== undefined || configuration.certificates.admission !== 'ignore'
  }

  /** Stores the trust that a join token brings. It does not undo a removal at the same time. */
  async trustByToken(entry: TrustEntry): Promise<void> {
    this.#byToken.add(entry.agent)
    await this.#parts.home.trust.add(entry).finally(() => this.#byToken.delete(entry.agent))
  }

  /** Removes an agent for a reason that an impostor can cause, so its post-quantum pin stays. */
  async revoke(agent: AgentId): Promise<void> {
    const revoking = this.#revoking
    revoking.push(agent)
    await this.#parts.home.trust
      .remove(agent)
      .finally(() => revoking.splice(revoking.indexOf(agent), 1))
  }

  /** Starts to watch what peers do. */
  watch(agent: Fabric): void {
    const { log, clock, configuration } = this.#parts
    this.#agent = agent
    // A session from before the pin may be that of an impostor.
    const review = (session: Session) => this.judge.reviewKey(session)
    this.#watching.push(this.postQuantum.pins.watch((id) => agent.expel(review, id)))
    if (!configuration.response.isWatching) return
    this.#watching.push(
      log.watch((event) => this.anomalies.refused(event, clock.monotonicMs())),
      agent.watchPeers((event) => {
        if (event.kind === 'connected') this.#plan()
      }),
    )
  }

  /**
   * Shuts an agent out until an operator lets it in again. No pass, token, certificate or loan
   * outweighs that. Resolves when it is on disk.
   */
  async shutOut(agent: AgentId, reason: string = removalReason): Promise<void> {
    this.guard.endLoans(agent)
    if (this.guard.restraints.put(agent, 'block', undefined, reason) === undefined) {
      const message =
        'too many agents are shut out; to make room, lift one with: myelin policy lift AGENT'
      throw new NodeError('NODE_PEER', message, { kind: 'usage' })
    }
    await this.#state.keep(agent)
  }

  /** Whether an agent is shut out because it was removed. */
  isRemoved(agent: AgentId): boolean {
    const restraint = this.guard.restraints.get(agent)
    return restraint !== undefined && isRemoval(restraint)
  }

  /** Lets an agent in again. One whose key is compromised stays out. */
  async letIn(agent: AgentId): Promise<void> {
    if (this.isRemoved(agent)) this.guard.restraints.lift(agent)
    await this.#state.keep(agent)
  }

  #trustChanged(agent: AgentId, change: TrustChange, isNew: boolean): void {
    const { trust } = this.#parts.home
    const source = trust.get(agent)?.source
    if (change === 'removed' && !this.#revoking.includes(agent))
      void this.postQuantum.pins.remove(agent).catch(() => {})
    if (change === 'removed') void this.shutOut(agent).catch(() => {})
    // An operator who adds an agent wants it in. Its own pass or token does not count as such a wish.
    else if (source !== undefined && source !== 'mesh' && !this.#byToken.has(agent)) {
      void this.letIn(agent).catch(() => {})
      if (source === 'manual') this.judge.forgetExpired(agent)
    }
    this.guard.refresh(isNew && source === 'mesh')
  }

  /**
   * Applies rates, networks and the response of another configuration, also to open sessions. A
   * policy file takes precedence.
   */
  adopt(configuration: CoreConfiguration): Promise<void> {
    return this.#state.rebase(configuration)
  }

  /** Applies what other processes have shut out or let in again. */
  refresh(): void {
    this.#state.refresh()
    this.postQuantum.pins.refresh()
  }

  async close(): Promise<void> {
    this.#timer?.cancel()
    for (const watching of this.#watching) watching[Symbol.dispose]()
    this.#watching.length = 0
    this.#state.end()
    await this.settled()
  }

  /** Resolves when the changes of who is shut out have been written, or have failed. */
  settled(): Promise<void> {
    return this.#state.settled()
  }

  /** Takes samples every second while peers are connected. */
  #plan(): void {
    this.#timer ??= choreClock(this.#parts.clock).setTimer(sampleMs, () => {
      this.#timer = undefined
      this.#sample()
      if (this.#watching.length > 0 && this.#sent.size > 0) this.#plan()
    })
  }

  #sample(): void {
    const sessions = this.#agent?.sessionsByPeer() ?? new Map()
    for (const [agent, session] of sessions) {
      const before = this.#sent.get(agent) ?? { messages: 0, bytes: 0, isResting: false }
      const { isResting } = session
      // The counters of a session that rests stand still, and reading them costs something.
      const { messagesReceived: messages, bytesReceived: bytes } =
        isResting && before.isResting
          ? { messagesReceived: before.messages, bytesReceived: before.bytes }
          : session.stats
      this.#sent.set(agent, { messages, bytes, isResting })
      // A new session counts from nothing.
      const isNew = messages < before.messages
      const expected = Math.ceil(framingFactor * (session.takeExpectedBytes?.() ?? 0))
      this.anomalies.sent(agent, {
        messages: isNew ? messages : messages - before.messages,
        bytes: Math.max(0, bytes - (isNew ? 0 : before.bytes) - expected),
      })
    }
    for (const agent of this.#sent.keys()) if (!sessions.has(agent)) this.#sent.delete(agent)
    this.anomalies.tick(this.#parts.clock.monotonicMs())
  }
}
