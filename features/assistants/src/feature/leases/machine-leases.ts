// The leases of the assistants here. A keeper grants them, a survey of all machines confirms them, and
// the cluster records them if the agent is in one. Each outcome says what was found afterwards.

import { describeError, type Logger, Mutex, sleep, withDeadline } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import type { LeaseOutcome } from '../../assistant.ts'
import { AssistantError } from '../../errors.ts'
import { isSame, type Lease } from '../../leases.ts'
import { foldCase } from '../../path-pattern.ts'
import { isSameProject } from '../../project-key.ts'
import { overlapWith } from './bounded-overlap.ts'
import {
  type LeaseCluster,
  type LeaseRecord,
  type RecordedLease,
  readRecord,
  writeRecord,
} from './cluster-leases.ts'
import { worksIn } from './keeper-choice.ts'
import { type Holder, holdersOf, unconfirmedMark, uniqueBy } from './known-leases.ts'
import {
  keyText,
  type LeaseCall,
  type LeaseKey,
  type LeaseWishCall,
  requireLeaseCall,
  standingAgainst,
} from './lease-calls.ts'
import { LeaseKeeper, type LeaseKeeperParts } from './lease-keeper.ts'
import type { Survey, Unseen } from './lease-survey.ts'
import { type Gaps, unseenNote } from './unseen-note.ts'

export interface MachineLeasesParts extends Omit<LeaseKeeperParts, 'usesCluster'> {
  readonly logger: Logger
  /** Whether colleagues wait to be accepted again after a restore. */
  hasDoubtedColleagues(): boolean
  /** Undefined if leases are not to be recorded in a cluster. */
  readonly cluster?: LeaseCluster | undefined
}

/** What can be found out about a project. */
interface Sight {
  readonly survey: Survey
  /** Without the leases of the project that have ended. Undefined outside of a cluster. */
  readonly record: LeaseRecord | undefined
  readonly leases: readonly Lease[]
  readonly unseen: readonly Unseen[]
}

/** Of two leases that were granted at once, the earlier one waits this long for the other to go. */
const yieldingMs = 300
const writingsMax = 20
/** How long a list, a release or a commit waits for a cluster. */
const lenientMs = 3000

export class MachineLeases {
  readonly keeper: LeaseKeeper
  readonly #parts: MachineLeasesParts
  /** Changes of the record wait for each other, so that they compete only with other machines. */
  readonly #recordMutex = new Mutex()

  constructor(parts: MachineLeasesParts) {
    this.#parts = parts
    this.keeper = new LeaseKeeper({ ...parts, usesCluster: () => this.#cluster !== undefined })
  }

  /** Takes a lease, gives it back, or hands it over with a new fencing number. Throws `ASSISTANT_LEASE`. */
  async ask(wished: LeaseCall): Promise<LeaseOutcome> {
    const call = requireLeaseCall(wished)
    return call.kind === 'release' ? await this.#release(call.lease) : await this.#take(call)
  }

  /** The leases of a project, as its keepers tell them now. */
  async look(project: string): Promise<LeaseOutcome> {
    const { leases, isRecordLacking, unseen } = await this.#lookLeniently(project)
    const keeper = this.keeper.keeperFor(project).label
    return this.#outcome({ isHeld: false, keeper, leases }, { project, unseen, isRecordLacking })
  }

  /** Ends a lease for the owner. Returns it. Throws `ASSISTANT_LEASE`. */
  async end(key: LeaseKey): Promise<Lease> {
    const lease = await this.keeper.end(key)
    await this.#unrecord([lease])
    return lease
  }

  get #cluster(): LeaseCluster | undefined {
    const { cluster } = this.#parts
    return cluster?.isMember ? cluster : undefined
  }

  async #take(call: LeaseWishCall): Promise<LeaseOutcome> {
    const { project } = call.wish
    // What was handed over cannot be taken back, so the others are asked first.
    if (call.kind === 'hand') {
      const against = standingAgainst((await this.#look(project)).leases, call)
      if (against.length > 0)
        return { isHeld: false, keeper: this.keeper.keeperFor(project).label, leases: against }
    }
    // Rosters are late, so one may still have a lease that was given back.
    const machines = this.#parts.directory.machines()
    const [here, told] = [machines.slice(0, 1), machines].map((some) =>
      this.keeper.known(some, project).find((one) => isSame(one, call.wish)),
    )
    const { host, ...granted } = await this.keeper.ask(call)
    const [lease] = granted.leases
    if (!granted.isHeld || lease === undefined) return granted
    const before = here ?? (told?.fence === lease.fence ? told : undefined)
    // A holder that fails to renew its lease keeps what it had.
    const giveUp = async () => {
      if (call.kind !== 'take') return
      const forMs = (before?.untilMs ?? 0) - this.#parts.clock.wallMs()
      const undoing =
        before !== undefined && forMs > 0
          ? this.keeper.ask({ ...call, wish: { ...call.wish, isShared: before.isShared, forMs } })
          : this.keeper.releaseAt([host], lease)
      await undoing.catch(() => {})
    }
    const confirm = () =>
      this.#confirm(call, { ...lease, keeper: host, writer: this.#parts.agent.id })
    try {
      let found = await confirm()
      if (found.against.length > 0 && found.against.every((other) => isEarlier(lease, other))) {
        await sleep(this.#parts.clock, yieldingMs)
        found = await confirm()
      }
      if (found.against.length === 0)
        return this.#outcome(granted, { project, unseen: found.unseen })
      await giveUp()
      return { ...granted, isHeld: false, leases: found.against }
    } catch (error) {
      if (before !== undefined || isFresh(lease, call)) await giveUp()
      throw error
    }
  }

  /** Looks for leases that stand against one that was granted, and records it if there are none. */
  async #confirm(call: LeaseWishCall, lease: RecordedLease) {
    const cluster = this.#cluster
    const attempt = async () => {
      for (let writings = 0; writings < writingsMax; writings += 1) {
        const { leases, record, survey, unseen } = await this.#look(lease.project)
        const against = standingAgainst(leases, call)
        if (against.length > 0 || cluster === undefined || record === undefined)
          return { against, unseen }
        const kept = record.leases.filter((one) => !isSame(one, lease) && !isSame(one, call.wish))
        const machines = [lease.writer, ...recordingMachines(record, survey)]
        if (await writeRecord(cluster, { ...record, leases: [...kept, lease], machines }))
          return { against, unseen }
      }
      const message = 'too many machines take leases at the moment; try again'
      throw new AssistantError('ASSISTANT_LEASE', message, { kind: 'recoverable' })
    }
    return await (cluster === undefined ? attempt() : this.#recordMutex.run(attempt))
  }

  /** Gives back the holder's leases on a pattern, and on everything in the folder that it names. */
  async #release(key: LeaseKey): Promise<LeaseOutcome> {
    const { project, pattern, holder } = key
    const isMeant = (lease: Lease) => lease.holder === holder && isWithin(lease.pattern, pattern)
    const before = await this.#lookLeniently(project)
    const meant = uniqueBy(before.leases.filter(isMeant), keyText)
    const kept = before.survey.machines.map((machine) => ({
      host: machine.host,
      keys: new Set(this.keeper.keptBy([machine], project).map(keyText)),
    }))
    const faults = new Map<string, unknown>()
    const released: Lease[] = []
    for (const lease of meant) {
      const keepers = kept.filter(({ keys }) => keys.has(keyText(lease))).map(({ host }) => host)
      // Keepers that have failed would take their time again for each lease.
      if (faults.has(keepers.join())) continue
      await this.keeper.releaseAt(keepers, lease).then(
        () => released.push(lease),
        (error: unknown) => faults.set(keepers.join() || keyText(lease), error),
      )
    }
    // A keeper of an early version may not have told of the lease yet.
    const { host } = this.keeper.keeperFor(project)
    if (meant.length === 0 && !before.survey.answered.has(host))
      await this.keeper.releaseAt([host], key).catch(() => {})
    await this.#unrecord(released)
    const [fault] = faults.values()
    if (released.length === 0 && faults.size > 0) throw fault
    const [ended, overlaps] = [new Set(released.map(keyText)), overlapWith(pattern)]
    const remaining = before.leases.filter(
      (lease) => !ended.has(keyText(lease)) && overlaps(lease.pattern),
    )
    const note =
      faults.size === 0 ? {} : { note: `Not all were released: ${describeError(fault)}.` }
    return {
      isHeld: false,
      keeper: this.keeper.keeperFor(project).label,
      leases: [],
      // The key of its project may have changed between two leases on one pattern.
      released: uniqueBy(released, (lease) => lease.pattern),
      remaining,
      ...note,
    }
  }

  /** A failure does no harm while the keeper can be asked, because then its word counts. */
  async #unrecord(ended: readonly Lease[]): Promise<void> {
    const cluster = this.#cluster
    if (cluster === undefined || ended.length === 0) return
    const isEnded = (lease: Lease) =>
      ended.some((one) => isSame(one, lease) && one.fence === lease.fence)
    await this.#recordMutex
      .run(async () => {
        for (let writings = 0; writings < writingsMax; writings += 1) {
          const record = await readRecord(cluster, this.#parts.clock.wallMs())
          if (record === undefined) return
          const leases = record.leases.filter((lease) => !isEnded(lease))
          if (leases.length === record.leases.length) return
          if (await writeRecord(cluster, { ...record, leases })) return
        }
      })
      .catch((error: unknown) =>
        this.#parts.logger.log('warn', 'lease-still-recorded', { reason: describeError(error) }),
      )
  }

  /** Without a quorum, the machines that cannot be asked are unseen, as outside of a cluster. */
  async #lookLeniently(project: string): Promise<Sight & { readonly isRecordLacking: boolean }> {
    const { clock } = this.#parts
    const cluster = this.#cluster
    const limit = { clock, timeoutMs: lenientMs, what: 'the record of leases' }
    const reading = cluster && withDeadline(readRecord(cluster, clock.wallMs()), limit)
    const record = await reading?.catch(() => 'lacking' as const)
    const isRecordLacking = record === 'lacking'
    const survey = await this.keeper.survey.of(project)
    return {
      ...this.#sight(project, survey, isRecordLacking ? undefined : record),
      isRecordLacking,
    }
  }

  /** The record is read first: only then can a keeper's answer show that a lease in it has ended. */
  async #look(project: string): Promise<Sight> {
    const cluster = this.#cluster
    const record = cluster && (await readRecord(cluster, this.#parts.clock.wallMs()))
    return this.#sight(project, await this.keeper.survey.of(project), record)
  }

  #sight(project: string, survey: Survey, read: LeaseRecord | undefined): Sight {
    const { agent, directory } = this.#parts
    // Both the keeper of a lease and the machine of its holder may tell of it.
    const told = uniqueBy(this.keeper.known(survey.machines, project), termsOf)
    if (read === undefined)
      return { survey, record: undefined, leases: told, unseen: survey.unseen }
    const isAsked = (host: AgentId) => host === agent.id || survey.answered.has(host)
    const own = new Set(survey.machines.filter(({ isOwn }) => isOwn).map(({ host }) => host))
    // The keeper of another owner cannot end a lease by denying it.
    const isSettled = ({ keeper, writer }: RecordedLease) =>
      isAsked(keeper) && (own.has(keeper) || isAsked(writer))
    const terms = new Set(told.map(termsOf))
    const isTold = (lease: Lease) => terms.has(termsOf(lease))
    const valid = read.leases.filter(
      (lease) => !isSameProject(lease.project, project) || !isSettled(lease) || isTold(lease),
    )
    const holders = holdersOf(survey.machines)
    const recorded = valid
      .filter((lease) => isSameProject(lease.project, project) && !isTold(lease))
      // Its keeper may be a machine that only the writer knows.
      .filter(({ writer }) => directory.isAdmitted(writer))
      .map(({ keeper: _, writer: __, ...lease }) => recordedAs(lease, holders))
    const recording = new Set(recordingMachines(read, survey))
    return {
      survey,
      record: { ...read, leases: valid },
      leases: [...told, ...recorded],
      unseen: survey.unseen.filter(
        ({ machine, why }) => why === 'behind' || !recording.has(machine.host),
      ),
    }
  }

  #outcome(
    outcome: LeaseOutcome,
    gaps: Omit<Gaps, 'hasUnaccepted'> & { readonly project: string },
  ): LeaseOutcome {
    const { clock, directory, hasDoubtedColleagues } = this.#parts
    const hasUnaccepted =
      hasDoubtedColleagues() || directory.strangers().some((one) => worksIn(one, gaps.project))
    const note = unseenNote({ ...gaps, hasUnaccepted }, clock.wallMs())
    const unseen = gaps.unseen.map(({ machine }) => machine.label)
    return { ...outcome, ...(unseen.length > 0 && { unseen }), ...(note !== '' && { note }) }
  }
}

function recordingMachines({ machines }: LeaseRecord, { answered }: Survey): AgentId[] {
  const said = [...answered].filter(([, { usesCluster }]) => usesCluster).map(([host]) => host)
  return [...machines.filter((host) => !answered.has(host)), ...said]
}

/** Any member can have written it, so it is shown as the word of another owner. */
function recordedAs(lease: Lease, holders: ReadonlyMap<AgentId, Holder>): Lease {
  const holderName = (holders.get(lease.holder)?.address ?? 'unknown') + unconfirmedMark
  return { ...lease, holderName, isForeign: true }
}

function isEarlier(a: Lease, b: Lease): boolean {
  return a.fence === b.fence ? a.holder < b.holder : a.fence < b.fence
}

/** False if the call has renewed it. */
function isFresh({ sinceMs, untilMs }: Lease, { wish }: LeaseWishCall): boolean {
  return untilMs - sinceMs <= wish.forMs
}

function isWithin(pattern: string, folder: string): boolean {
  const bare = (one: string) => `/${foldCase(one)}`.replace(/(?:\/\*\*)+$/, '')
  return `${bare(pattern)}/`.startsWith(`${bare(folder)}/`)
}

function termsOf(lease: Lease): string {
  return `${lease.isShared} ${keyText(lease)}`
}
