// Leases across machines. For each project, one machine keeps them: the one that does so already,
// or the one that all present machines choose by the same calculation. Every machine knows the
// leases of all others from their rosters. If the keeper is away, the next one continues, and
// respects what the old one has granted until it ends.
//
// A machine of another owner keeps leases only of projects in which it works. If it fails to, a
// machine of our owner continues.

import { type Clock, MyelinError } from '@myelin/base'
import { type Agent, Refusal } from '@myelin/fabric'
import type { AgentId } from '@myelin/identity'
import { jsonType } from '@myelin/wire'
import type { LeaseOutcome } from '../../assistant.ts'
import { AssistantError } from '../../errors.ts'
import { isSame, type Lease, takeLease } from '../../leases.ts'
import { fenceFollowedMsMax, leasesForOthersMax, leasesMax } from '../../limits.ts'
import { isSameProject } from '../../project-key.ts'
import type { Directory, KnownMachine } from '../directory/directory.ts'
import { registerOnce } from '../own-types.ts'
import type { MachineDatabase } from '../storage/machine-database.ts'
import { GrantedLeases, isGranted } from './granted-leases.ts'
import { chooseKeeper } from './keeper-choice.ts'
import { holdersOf, namedLease, unconfirmedMark } from './known-leases.ts'
import {
  keyOf,
  keyText,
  type LeaseAnswer,
  type LeaseCall,
  type LeaseKey,
  type LeaseWishCall,
  readLeaseAnswer,
  readLeaseCall,
  standingAgainst,
  wantedBy,
} from './lease-calls.ts'
import { LeaseSurvey, readSurveyCall, type SurveyAnswer, type SurveyCall } from './lease-survey.ts'

const leaseTypeName = 'assistant-lease'
const leaseType = jsonType<LeaseCall | LeaseAnswer | SurveyCall | SurveyAnswer>({
  name: leaseTypeName,
})
const answerMs = 5000

export interface LeaseKeeperParts {
  readonly agent: Pick<Agent, 'id' | 'types' | 'handle' | 'request'>
  readonly database: MachineDatabase
  readonly directory: Directory
  readonly clock: Clock
  /** Called when this machine keeps other leases than before. */
  changed(): void
  /** Tells the others about this machine at once. */
  tell(): Promise<void>
  usesCluster(): boolean
}

export interface KeptOutcome extends LeaseOutcome {
  /** The agent of the keeper. */
  readonly host: AgentId
}

export class LeaseKeeper {
  readonly survey: LeaseSurvey
  readonly #parts: LeaseKeeperParts
  readonly #granted: GrantedLeases

  constructor(parts: LeaseKeeperParts) {
    this.#parts = parts
    this.#granted = new GrantedLeases(parts.database)
    this.survey = new LeaseSurvey({
      ...parts,
      request: async (host, call, timeoutMs) =>
        (await parts.agent.request(host, leaseTypeName, call, { timeoutMs, priority: 'high' }))
          .payload,
      keptBy: (machines, project) => this.keptBy(machines, project),
      grantedHere: (project, except) => this.#grantedHere(project, except),
    })
    registerOnce(parts.agent, leaseType)
  }

  open(): Disposable {
    const { agent, directory } = this.#parts
    return agent.handle(leaseTypeName, ({ from, payload }) => {
      const asker = directory.machines().find(({ host }) => host === from)
      const survey = readSurveyCall(payload)
      if (survey !== undefined) return this.survey.answer(survey, asker)
      const call = asker && readLeaseCall(payload)
      if (asker !== undefined && call === undefined)
        throw new Refusal('this is no valid call: a lease needs a project, a short path and a time')
      if (call === undefined || asker === undefined || !mayAsk(asker, call))
        throw new Refusal(
          'only a machine of the same owner, or an accepted one, can lease for its assistants',
        )
      const { isHeld, leases } = this.#decide(call, asker)
      // The answer names the project by the asker's own word.
      const { project } = keyOf(call)
      return { isHeld, leases: leases.map(({ isForeign: _, ...lease }) => ({ ...lease, project })) }
    })
  }

  /** Asks the keeper for a lease, or to hand one over. Throws `ASSISTANT_LEASE`. */
  async ask(call: LeaseWishCall): Promise<KeptOutcome> {
    const key = keyOf(call)
    const keeper = this.#keeperOf(key.project)
    const outcome = await this.#askAt(keeper, call).catch((error: unknown) => {
      if (keeper.isOwn) throw error
      return this.#askAt(this.#keeperOf(key.project, { isOwnOnly: true }), call)
    })
    // This machine may have granted it while the keeper was away.
    if (call.kind === 'hand' && outcome.isHeld && call.heir.holder !== key.holder) this.#drop(key)
    return outcome
  }

  /** Ends a lease at its keepers. Throws `ASSISTANT_LEASE` if one of them cannot be asked. */
  async releaseAt(hosts: readonly AgentId[], { project, pattern, holder }: LeaseKey) {
    const { clock, directory } = this.#parts
    const lease = { project, pattern, holder }
    const keepers = directory.machines().filter(({ host }) => hosts.includes(host))
    if (keepers.length === 0 && !this.#granted.has(lease, clock.wallMs()))
      throw failed('the machine that keeps this lease cannot be reached; try again later')
    // The one here comes last, so that nothing is ended if another keeper does not answer.
    for (const keeper of keepers.toReversed()) await this.#askAt(keeper, { kind: 'release', lease })
    this.#drop(lease)
  }

  /** The machine that would be asked for a lease. */
  keeperFor(project: string): KnownMachine {
    return this.#keeperOf(project)
  }

  /** Ends a lease for the owner, at every machine that keeps it. Returns it. Throws `ASSISTANT_LEASE`. */
  async end({ project, pattern, holder }: LeaseKey): Promise<Lease> {
    const key = { project, pattern, holder }
    const machines = this.#parts.directory.machines()
    const lease = this.known(machines, project).find((one) => isSame(one, key))
    if (lease === undefined) throw failed('there is no such lease; it may have ended already')
    const keepers = machines.filter((machine) =>
      this.keptBy([machine], project).some((one) => isSame(one, key)),
    )
    const isHeldHere = machines[0]?.assistants.some(({ id }) => id === holder)
    const other = keepers.find(({ isOwn }) => !isOwn)
    if (other !== undefined && !isHeldHere)
      throw failed(
        `${other.label} keeps this lease for another owner; end it there, or where its holder works`,
      )
    await this.releaseAt(
      keepers.map(({ host }) => host),
      key,
    )
    return lease
  }

  /** All leases of a project, or of all projects. */
  list(project?: string): LeaseOutcome {
    const leases = this.known(this.#parts.directory.machines(), project)
    return { isHeld: false, keeper: this.#keeperOf(project ?? '').label, leases }
  }

  /** The leases that this machine keeps, for its roster. Those of its owner come first. */
  own(): Lease[] {
    const leases = this.keptBy(this.#parts.directory.machines().slice(0, 1))
    return leases.sort((a, b) => Number(a.isForeign ?? false) - Number(b.isForeign ?? false))
  }

  /** Ends the leases here that have run out, or whose holders do not count any more. */
  sweep(): void {
    const { database, directory, clock, changed } = this.#parts
    const holders = holdersOf(directory.machines())
    database.endLeases(clock.wallMs())
    for (const lease of database.leases())
      if (!holders.has(lease.holder) && database.endLease(lease)) changed()
  }

  #drop(key: LeaseKey): void {
    if (this.#parts.database.endLease(key)) this.#parts.changed()
  }

  async #askAt(keeper: KnownMachine, call: LeaseCall): Promise<KeptOutcome> {
    const { host, label } = keeper
    const isHere = host === this.#parts.agent.id
    const answer = isHere
      ? this.#decide(call, keeper)
      : await (keeper.isOwn || call.kind === 'release'
          ? this.#request(keeper, call)
          : this.#requestOfOther(keeper, call))
    const isFull = call.kind !== 'release' && !answer.isHeld && answer.leases.length === 0
    if (isFull) throw failed(`${label} keeps too many leases; give some back`)
    if (answer.isHeld && keeper.isOwn) this.#granted.delete(keyOf(call))
    return { ...answer, keeper: label, host }
  }

  /** Another owner cannot grant what machines of our owner know to be taken. */
  async #requestOfOther(keeper: KnownMachine, call: LeaseWishCall): Promise<LeaseAnswer> {
    const { clock, database, directory } = this.#parts
    const objection = (): LeaseAnswer | undefined => {
      const own = directory.machines().filter(({ isOwn }) => isOwn)
      const against = standingAgainst(this.known(own), call)
      return against.length === 0 ? undefined : { isHeld: false, leases: against }
    }
    const askedMs = clock.wallMs()
    const answer = objection() ?? (await this.#request(keeper, call))
    const [lease] = answer.isHeld ? answer.leases : []
    if (lease === undefined) return answer
    if (lease.fence > clock.wallMs() + fenceFollowedMsMax) throw untrue(keeper.label)
    const late = objection()
    if (late !== undefined) return late
    database.setFact('fence', Math.max(database.fact('fence'), lease.fence))
    const { holder, holderName, forMs } = wantedBy(call)
    // It lasts as long as was asked for, whatever the keeper or its clock says.
    const { isForeign: _, ...granted } = { ...lease, holderName, untilMs: askedMs + forMs }
    if (database.assistant({ id: holder }) !== undefined)
      this.#granted.add(granted, keeper.owner, clock.wallMs())
    return { isHeld: true, leases: [granted] }
  }

  async #request(keeper: KnownMachine, call: LeaseCall): Promise<LeaseAnswer> {
    const { agent, clock, directory } = this.#parts
    const { host, label } = keeper
    const request = () =>
      agent.request(host, leaseTypeName, call, { stallMs: answerMs, priority: 'high' })
    const { payload } = await request()
      .catch(async (error: unknown) => {
        // The keeper may not have heard of an assistant that has just joined.
        if (!(error instanceof MyelinError && error.code === 'FABRIC_HANDLER_REFUSED')) throw error
        await this.#parts.tell()
        return await request()
      })
      .catch((cause: unknown) => {
        // The text of a refusal is that of the other machine, so a model gets only the code.
        const code = cause instanceof MyelinError ? ` (${cause.code})` : ''
        const problem = `${label} keeps the leases of this project and does not answer${code}`
        throw failed(`${problem}; try again in a minute`, cause)
      })
    const answer = readLeaseAnswer(payload, call, clock.wallMs())
    if (answer === undefined) throw untrue(label)
    const holders = holdersOf(directory.machines())
    return { ...answer, leases: answer.leases.map((one) => namedLease(one, keeper, holders)) }
  }

  #decide(call: LeaseCall, asker: KnownMachine): LeaseAnswer {
    const { database, directory, clock, changed } = this.#parts
    if (call.kind === 'release') {
      if (database.endLease(call.lease)) changed()
      return { isHeld: false, leases: [] }
    }
    this.sweep()
    const machines = directory.machines()
    const [here = asker, ...others] = machines
    const holders = holdersOf(machines)
    const holder = holders.get(wantedBy(call).holder)
    if (holder === undefined) throw new Refusal('the assistant that is to get it is not known here')
    const isConfirmed = asker.isOwn || asker.owner === holder.machine.owner
    const holderName = holder.address + (isConfirmed ? '' : unconfirmedMark)
    const wanted = { ...wantedBy(call), holderName }
    const isKept = (lease: Lease) => call.kind !== 'hand' || !isSame(lease, call.wish)
    const [kept, told] = [this.keptBy([here]), this.known(others)]
    const against = standingAgainst([...kept, ...told], call)
    if (against.length > 0) return { isHeld: false, leases: against }
    const owned = [...kept, ...told].find((lease) => isSame(lease, wanted))
    if (!isConfirmed && owned !== undefined) return this.#handToHolder(call, owned)
    const isNew = !kept.some((lease) => isSame(lease, call.wish))
    if (!asker.isOwn && isNew && kept.length >= leasesForOthersMax)
      return { isHeld: false, leases: [] }
    const nowMs = clock.wallMs()
    const lastFence = [...kept, ...told].reduce(
      (last, { fence }) => Math.max(last, Math.min(fence, nowMs + fenceFollowedMsMax)),
      database.fact('fence'),
    )
    // A lease that another machine of our owner has granted keeps its number when it is renewed.
    const ours = this.keptBy(
      others.filter(({ isOwn }) => isOwn),
      wanted.project,
    )
    const counted = [...kept, ...ours].filter(isKept)
    // The patterns of the others were compared above, where the time for that is bounded.
    const renewed = counted.filter((lease) => isSame(lease, wanted))
    if (renewed.length === 0 && counted.length >= leasesMax) return { isHeld: false, leases: [] }
    const taken = takeLease(renewed, wanted, { nowMs, lastFence })
    if (!taken.isHeld) return { isHeld: false, leases: taken.by }
    database.change(() => {
      if (call.kind === 'hand') database.endLease(call.wish)
      database.putLease(taken.lease)
      database.setFact('fence', Math.max(lastFence, taken.lease.fence))
    })
    changed()
    return { isHeld: true, leases: [namedLease(taken.lease, here, holders)] }
  }

  /** Another owner hands a lease to an assistant that has it already. Its terms stay as they are. */
  #handToHolder({ wish }: LeaseWishCall, owned: Lease): LeaseAnswer {
    if (wish.isShared !== owned.isShared)
      throw new Refusal('the assistant that is to get it has this lease on other terms')
    if (this.#parts.database.endLease(wish)) this.#parts.changed()
    return { isHeld: true, leases: [owned] }
  }

  /** The valid leases that some machines keep. */
  keptBy(keepers: readonly KnownMachine[], project?: string): Lease[] {
    const { agent, clock, database, directory } = this.#parts
    const holders = holdersOf(directory.machines())
    const nowMs = clock.wallMs()
    return keepers.flatMap((keeper) => {
      const isHere = keeper.host === agent.id
      return (isHere ? database.leases().filter((row) => !isGranted(row)) : keeper.leases)
        .filter((lease) => lease.untilMs > nowMs && isOf(lease, project))
        .filter(({ holder }) => !isHere || holders.has(holder))
        .map((lease) => namedLease(lease, keeper, holders))
    })
  }

  /** The same, with what assistants here were granted by other owners as it was granted. */
  known(keepers: readonly KnownMachine[], project?: string): Lease[] {
    const granted = this.#grantedHere(project)
    const keys = new Set(granted.map(keyText))
    const told = this.keptBy(keepers, project)
    return [...granted, ...told.filter((lease) => !keys.has(keyText(lease)))]
  }

  /** What other owners, except one, have granted to assistants here. */
  #grantedHere(project: string | undefined, except?: AgentId): Lease[] {
    const { clock, directory } = this.#parts
    const holders = holdersOf(directory.machines())
    return this.#granted.valid(clock.wallMs()).flatMap((lease) => {
      const holderName = holders.get(lease.holder)?.address
      const isMeant = isOf(lease, project) && !(except && isGranted(lease, except))
      return holderName !== undefined && isMeant ? { ...lease, holderName } : []
    })
  }

  #keeperOf(project: string, { isOwnOnly = false } = {}): KnownMachine {
    const { directory } = this.#parts
    const present = directory
      .machines()
      .filter(({ host, isOwn }) => (isOwn || !isOwnOnly) && directory.isPresent(host))
    return chooseKeeper(present, project, (machine) => this.keptBy([machine], project).length > 0)
  }
}

/** A machine asks for its assistants. One of our owner may also end any lease, as the owner does. */
function mayAsk(asker: KnownMachine, call: LeaseCall): boolean {
  if (call.kind === 'release' && asker.isOwn) return true
  return asker.assistants.some(({ id }) => id === keyOf(call).holder)
}

function isOf(lease: Lease, project: string | undefined): boolean {
  return project === undefined || isSameProject(lease.project, project)
}

function untrue(keeper: string): AssistantError {
  const problem = `${keeper} keeps the leases of this project, and its answer cannot be true`
  return failed(`${problem}; check its clock and its version`)
}

function failed(message: string, cause?: unknown): AssistantError {
  return new AssistantError('ASSISTANT_LEASE', message, { kind: 'recoverable', cause })
}
