// The team of the person who owns this machine: the colleagues that invitations have brought, and the
// machines of them all. The registry decides; the assistants, the trust store and the sessions follow it.

import { choreClock, describeError, Mutex, type Timer } from '@myelin/base'
import { checkOptions, is } from '@myelin/base/options'
import type { Received } from '@myelin/fabric'
import type { HealthLine, RemainingParts } from '@myelin/feature'
import { type AgentId, parseAgentId } from '@myelin/identity'
import type { MachineTeam, TeamInvitation, TeamList, TeamMember } from '../../machine-team.ts'
import { isByInvitation } from '../colleague-role.ts'
import { registerOnce } from '../own-types.ts'
import { teamError } from './invitation-text.ts'
import { TeamExchange } from './team-exchange.ts'
import { type InvitationParts, invite, join, welcome, withdraw } from './team-invitations.ts'
import { TeamLinks } from './team-links.ts'
import { requireOwnerName, type TeamNews, teamNewsType } from './team-news.ts'
import type { TeamParts } from './team-parts.ts'
import { TeamRemovals } from './team-removals.ts'
import { colleaguesOf, memberOf, removalParts, teamLines } from './team-report.ts'

/** What a team needs of the assistants of this machine. */
export interface TeamDesk {
  /** The other machines of the same owner that have assistants. */
  ownMachines(): readonly { readonly host: AgentId; readonly machine: string }[]
  /** Accepts or refuses an owner, unless that holds already. */
  settle(owner: { readonly id: AgentId; readonly name: string }, isAllowed: boolean): Promise<void>
  /** Called when the name of the owner or the machines of the team have changed. */
  review(): void
  watch(changed: () => void): Disposable
}

/** Changes within this time are told together. */
const soonMs = 50

export class Team implements MachineTeam, AsyncDisposable {
  readonly links: TeamLinks
  readonly removals: TeamRemovals
  readonly #parts: InvitationParts
  readonly #opened = new DisposableStack()
  /** Machines that did not let this one in when it last called. */
  readonly #closedDoors = new Set<AgentId>()
  #desk: TeamDesk | undefined
  readonly #followMutex = new Mutex()
  #followed: unknown
  #timer: { readonly dueMs: number; readonly timer: Timer } | undefined

  constructor(parts: TeamParts) {
    this.links = this.#opened.use(new TeamLinks(parts))
    const { joining } = this.links
    this.removals = this.#opened.use(new TeamRemovals({ ...parts, joining }))
    const follow = () => this.#follow()
    const exchange = new TeamExchange({ ...parts, follow, sideOf: (host) => this.#sideOf(host) })
    this.#parts = { ...parts, exchange, follow, joining }
  }

  async open(desk: TeamDesk): Promise<void> {
    const { agent, exchange, trust } = this.#parts
    this.#desk = desk
    registerOnce(agent, teamNewsType)
    this.#opened.use(agent.handle<TeamNews>(teamNewsType.name, (message) => this.#answer(message)))
    this.#opened.use(desk.watch(() => this.#plan(soonMs)))
    this.#opened.use(trust.watch(() => this.#plan(soonMs)))
    this.#opened.use(
      agent.sessions.watch((event) => {
        if (event.kind === 'reconnecting' && event.code === 'SESSION_NOT_TRUSTED')
          if (event.attempt > 2) this.#closedDoors.add(event.agent)
        if (event.kind === 'disconnected') exchange.forget(event.agent)
        if (event.kind !== 'connected') return
        this.#closedDoors.delete(event.peer.agent)
        this.#plan(soonMs)
      }),
    )
    await this.#attempt()
  }

  async list(): Promise<TeamList> {
    const { agent, registry, clock, exchange, ownership } = this.#parts
    if (this.#isInUse) await exchange.tellAll()
    const known = [...registry.state.notesOf(ownership.id), ...(this.#desk?.ownMachines() ?? [])]
    const names = new Map(known.map(({ host, machine }) => [host, machine]))
    const machines = [...names]
      .filter(([host]) => this.#sideOf(host) === 'own')
      .map(async ([host, name]) => {
        const isTold = !this.#isInUse || (await exchange.isTold(host))
        return { agent: host, name, isConnected: agent.isConnected(host), isTold }
      })
    const invitations = [...registry.state.invitations]
      .filter(([, { expiresMs }]) => clock.wallMs() < expiresMs)
      .map(([id, { expiresMs, used }]) => ({ id, expiresMs, ...(used && { usedBy: used.owner }) }))
    return {
      own: memberOf(ownership.id, ownership.name),
      machines: await Promise.all(machines),
      colleagues: this.colleagues(),
      invitations,
    }
  }

  colleagues(): TeamList['colleagues'] {
    return colleaguesOf(this.#parts)
  }

  async rename(name: string): Promise<void> {
    const { registry, clock } = this.#parts
    const text = requireOwnerName(name)
    await registry.change((state) => {
      if (state.name?.text !== text) state.rename({ text, atMs: state.nextMs(clock.wallMs()) })
    })
    await this.#follow()
  }

  async invite(options: Parameters<MachineTeam['invite']>[0] = {}): Promise<TeamInvitation> {
    checkOptions('team.invite', options, { lifetimeMs: is.number })
    this.#requireCurrentOwner()
    const invitation = await invite(this.#parts, options.lifetimeMs)
    // The colleague will get the other machines of this owner in the first answer.
    this.#plan(soonMs)
    return invitation
  }

  withdraw(id: string): Promise<void> {
    return withdraw(this.#parts, id)
  }

  async join(token: string, options: Parameters<MachineTeam['join']>[1] = {}): Promise<TeamMember> {
    checkOptions('team.join', options, { signal: is.signal })
    if (typeof token !== 'string') throw teamError('the invitation has to be a text')
    this.#requireCurrentOwner()
    const { owner, ownerName } = await join(this.#parts, token, options.signal)
    return memberOf(owner, ownerName)
  }

  /** Decides for all machines of this owner. Resolves with false for an owner who is no colleague. */
  async decide(owner: AgentId, isAccepted: boolean): Promise<boolean> {
    const { registry, clock } = this.#parts
    const isKnown = await registry.change((state) => {
      const before = state.decisions.owner.get(owner)
      // The person may also have decided about a letter.
      if (parseAgentId(owner).ok && (before === undefined || isAccepted))
        state.decideStranger(owner, isAccepted)
      const atMs = state.nextMs(clock.wallMs())
      return before !== undefined && state.decide({ ...before, isAccepted, atMs })
    })
    if (isKnown) await this.#follow()
    await this.removals.settled()
    return isKnown
  }

  /** Removes a colleague's machine for all machines of this owner, and says what remains. */
  async forget(host: AgentId): Promise<Required<Omit<RemainingParts, 'unchecked'>>> {
    const { registry, clock, ownership } = this.#parts
    const note = registry.state.notes.get(host)
    if (note === undefined) return { ended: [], remaining: [] }
    const isOfColleague =
      note.owner !== ownership.id && registry.state.decisions.owner.has(note.owner)
    if (isOfColleague && !registry.state.isRemoved(host)) {
      const removal = { about: 'machine', id: host, name: note.machine, isAccepted: false } as const
      const isKept = await registry.change((state) =>
        state.decide({ ...removal, atMs: state.nextMs(clock.wallMs()) }),
      )
      if (!isKept) throw teamError('too many machines were removed; refuse its owner instead')
    }
    await this.#follow()
    const list = await this.list()
    // A command on a stopped agent runs without the mesh key, so it goes by the notes of no colleague.
    const others = [...registry.state.notes.values()].filter(
      (one) => one.host !== host && !registry.state.decisions.owner.has(one.owner),
    )
    const untold = others.map(({ machine }) => ({ name: machine, isTold: false }))
    const machines = list.machines.length > 0 ? list.machines : untold
    return removalParts(note, { isOfColleague, colleagues: list.colleagues, machines })
  }

  /** Ends the trust that invitations have brought. The other machines of the owner keep theirs. */
  async end(): Promise<void> {
    const { trust } = this.#parts
    await this[Symbol.asyncDispose]()
    for (const { agent } of trust.list().filter(isByInvitation)) await trust.lapse(agent)
  }

  health(): HealthLine[] {
    const { registry, exchange } = this.#parts
    const closed = 'it does not let this machine in, so its owner may have removed you'
    const troubleOf = (host: AgentId) =>
      this.#closedDoors.has(host) ? closed : exchange.failureOf(host)
    return teamLines(this.colleagues(), { troubleOf, wasDamaged: registry.wasDamaged })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#opened.dispose()
    this.#timer?.timer.cancel()
    await this.#followMutex.settled()
    await this.#parts.registry.settled()
  }

  /** A person without a team and without a chosen name causes no message. */
  get #isInUse(): boolean {
    const { name, decisions, invitations } = this.#parts.registry.state
    return name !== undefined || decisions.owner.size > 0 || invitations.size > 0
  }

  /** A colleague who accepted the old key would let in the machines that the new one shuts out. */
  #requireCurrentOwner(): void {
    if (this.#parts.isOwnerOutdated())
      throw teamError(
        'your mesh key has changed, and with it your fingerprint; restart this agent first',
      )
  }

  #sideOf(host: AgentId): 'own' | 'colleague' | undefined {
    const isListed = this.#desk?.ownMachines().some((one) => one.host === host)
    return isListed ? 'own' : this.links.sideOf(host)
  }

  async #answer({ from, payload }: Received<TeamNews>): Promise<TeamNews> {
    const { exchange } = this.#parts
    const { secret } = payload
    if (secret !== undefined) await welcome(this.#parts, from, { ...payload, secret })
    return await exchange.newsFor(await exchange.take(from, payload))
  }

  #follow(): Promise<void> {
    return this.#followMutex.run(() => this.#apply())
  }

  /** For work that no caller waits for. The assistants here go on without their colleagues. */
  async #attempt(): Promise<void> {
    await this.#follow().catch((error: unknown) => {
      this.#parts.logger.log('error', 'assistants-fault', { reason: describeError(error) })
    })
  }

  async #apply(): Promise<void> {
    if (this.#opened.disposed) return
    const { registry, ownership } = this.#parts
    await this.removals.follow()
    await this.#readmit()
    const { state } = registry
    if (state.name !== undefined) await ownership.rename(state.name.text)
    await this.links.follow()
    if (state === this.#followed) return
    for (const { id, name, standing } of this.colleagues())
      if (standing !== 'doubted') await this.#desk?.settle({ id, name }, standing === 'accepted')
    if (this.#isInUse) this.#desk?.review()
    this.#followed = state
    this.#plan(soonMs)
  }

  /** `myelin trust add` undoes the removal of a machine. */
  async #readmit(): Promise<void> {
    const { registry, clock, trust } = this.#parts
    for (const removal of registry.state.decisions.machine.values()) {
      const entry = trust.get(removal.id)
      if (removal.isAccepted || entry?.source !== 'manual' || entry.addedMs <= removal.atMs)
        continue
      await registry.change((state) =>
        state.decide({ ...removal, isAccepted: true, atMs: state.nextMs(clock.wallMs()) }),
      )
    }
  }

  #plan(waitMs: number): void {
    const { clock, exchange } = this.#parts
    const dueMs = clock.monotonicMs() + waitMs
    if (this.#opened.disposed || !this.#isInUse) return
    if (this.#timer !== undefined && this.#timer.dueMs <= dueMs) return
    this.#timer?.timer.cancel()
    const timer = choreClock(clock).setTimer(waitMs, async () => {
      this.#timer = undefined
      await this.#attempt()
      if (!this.#opened.disposed) this.#plan(await exchange.tellAll())
    })
    this.#timer = { dueMs, timer }
  }
}
