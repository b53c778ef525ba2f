// Who is where. A machine counts if it is admitted and its owner is ours or accepted. The rosters of
// these machines are stored, so a letter can be addressed to one that is switched off. Rosters of
// strangers lie apart in memory, and count for nothing until the person here accepts their owner.

import { type Clock, equalBytes, type Logger, RecentMap } from '@myelin/base'
import { type AgentId, parseAgentId } from '@myelin/identity'
import { humanName } from '../../address.ts'
import type { Colleague } from '../../assistant.ts'
import type { Place } from '../../credentials.ts'
import type { AuthorView } from '../../framing.ts'
import { strangerEntriesMax, strangersMax } from '../../limits.ts'
import {
  type Machine,
  type Roster,
  readRoster,
  rosterType,
  undisclosed,
  writeRoster,
} from '../../roster.ts'
import type { MachineDatabase, MachineRow } from '../storage/machine-database.ts'
import type { MachineAdmission } from './machine-admission.ts'

export interface DirectoryParts {
  readonly database: MachineDatabase
  readonly clock: Clock
  readonly logger: Logger
  readonly self: AgentId
  /** The key of the person who owns this machine. */
  readonly owner: AgentId
  /** This machine. */
  own(): Machine
  /** Whether a machine can be reached at the moment. */
  isPresent(agent: AgentId): boolean
  admission(agent: AgentId): MachineAdmission
  /** Whether a machine may speak for this owner, or for any if the owner is not known yet. */
  mayBelongTo(agent: AgentId, owner: AgentId | undefined): boolean
}

/** A machine that counts. */
export interface KnownMachine extends Machine {
  /** When its last roster arrived; the present for this machine. */
  readonly seenMs: number
  /** What it is called in addresses here. */
  readonly label: string
  /** True if it belongs to the person who owns this machine. */
  readonly isOwn: boolean
}

interface Entry extends Machine {
  readonly seenMs: number
  /** The signed statement of its owner. */
  readonly statement: Uint8Array
  /** What is on disk of it. */
  readonly stored?: MachineRow
}

/** A roster that says nothing new is written again after this time. */
const rewriteMs = 10 * 60_000

export class Directory {
  readonly #parts: DirectoryParts
  readonly #others = new Map<AgentId, Entry>()
  readonly #strangers = new RecentMap<AgentId, Entry>(strangersMax)
  /** Owners of machines whose roster is not kept: refused ones, and ours after it sent a card. */
  readonly #owners = new RecentMap<AgentId, AgentId>(strangersMax)
  /** Machines that were dropped because they are not admitted any more. */
  readonly #dismissed = new RecentMap<AgentId, true>(strangersMax)
  #machines: readonly KnownMachine[] | undefined

  constructor(parts: DirectoryParts) {
    this.#parts = parts
    for (const row of parts.database.machines()) this.#load(row)
  }

  /** The machines that count: this one, then the others of its owner, then the rest. */
  machines(): readonly KnownMachine[] {
    if (this.#machines !== undefined) return this.#machines
    // This machine changes all the time, so what was read is used for this turn only.
    queueMicrotask(() => this.changed())
    this.#machines = this.#look()
    return this.#machines
  }

  /** Call this when the assistants of this machine have changed. */
  changed(): void {
    this.#machines = undefined
  }

  /** Machines whose owner is neither accepted nor refused. */
  strangers(): readonly Machine[] {
    return [...this.#strangers.values()]
  }

  isPresent(agent: AgentId): boolean {
    return agent === this.#parts.self || this.#parts.isPresent(agent)
  }

  isPartner(owner: AgentId): boolean {
    return owner === this.#parts.owner || this.#parts.database.owner(owner)?.standing === 'accepted'
  }

  /** Whether a machine is still let in. One of our owner is, also while its pass is not known. */
  isAdmitted(host: AgentId, owner = this.#ownerOf(host)): boolean {
    if (host === this.#parts.self) return true
    if (!this.#parts.mayBelongTo(host, owner)) return false
    const admission = this.#parts.admission(host)
    return admission === 'unknown' ? owner === this.#parts.owner : admission !== 'shut-out'
  }

  /** Whether the certificate of a machine is not valid at the moment. */
  hasLapsed(host: AgentId): boolean {
    return host !== this.#parts.self && this.#parts.admission(host) === 'lapsed'
  }

  /** What a peer may be told about the assistants here. */
  shareOf(peer: AgentId): 'roster' | 'card' | 'nothing' {
    if (!this.isAdmitted(peer)) return 'nothing'
    const owner = this.#ownerOf(peer)
    if (owner === undefined) return 'card'
    if (this.isPartner(owner)) return 'roster'
    return this.#isRefused(owner) ? 'nothing' : 'card'
  }

  /** Takes the roster of a peer. `new` means that its owner was not known, or was another. */
  take(host: AgentId, roster: Roster): 'new' | 'known' | 'refused' {
    const { clock, owner: ours } = this.#parts
    const seenMs = clock.wallMs()
    // The owner decides how much is read, because each assistant costs a signature.
    const place = readRoster(host, { ...roster, seats: [], leases: [] }, seenMs)
    if (place === undefined || !this.isAdmitted(host, place.owner)) return 'refused'
    const { owner } = place
    const isNew = this.#ownerOf(host) !== owner
    const isKept = !this.#isRefused(owner) && !(owner === ours && place.ownerName === undisclosed)
    const isPartner = this.isPartner(owner)
    const machine = isKept ? readRoster(host, isPartner ? roster : bounded(roster), seenMs) : place
    if (machine === undefined) return 'refused'
    if (isNew) this.#forget(host)
    const entry = { ...machine, seenMs, statement: Uint8Array.from(roster.machine) }
    if (!isKept) this.#owners.take(host, () => owner)
    else if (isPartner) this.#keep(entry)
    else {
      this.#strangers.delete(host)
      this.#strangers.take(host, () => entry)
    }
    return isNew ? 'new' : 'known'
  }

  /** Applies changes of trust and decisions about owners. Returns true if there were any. */
  review(): boolean {
    let hasChanged = false
    for (const entry of [...this.#others.values(), ...this.#strangers.values()]) {
      const { host, owner } = entry
      const isAdmitted = this.isAdmitted(host, owner)
      if (!isAdmitted || this.#isRefused(owner)) {
        this.#forget(host)
        if (isAdmitted) this.#owners.take(host, () => owner)
        else this.#dismissed.take(host, () => true)
      } else if (!this.#others.has(host) && this.isPartner(owner)) this.#keep(entry)
      else continue
      hasChanged = true
    }
    return hasChanged
  }

  /** Whether a machine was dropped for lack of trust since this was last asked. */
  takeDismissal(host: AgentId): boolean {
    const wasDropped = this.#dismissed.peek(host) === true
    this.#dismissed.delete(host)
    return wasDropped
  }

  /** Everyone a letter can be addressed to: the owner of each machine, and its assistants. */
  colleagues(nowMs: number): Colleague[] {
    return this.machines().flatMap(
      ({ host, label, isOwn, owner, ownerName, assistants, seenMs }) => {
        const isPresent = this.isPresent(host)
        const whose = { owner: ownerName, ...(isOwn ? {} : { otherOwner: owner }) }
        const person: Colleague = {
          id: owner,
          address: `${humanName}@${label}`,
          client: '',
          project: '',
          ...whose,
          isHuman: true,
          presence: isPresent ? 'idle' : 'away',
          task: '',
          seenMs: Math.min(seenMs, nowMs),
          unread: 0,
        }
        const listed = assistants.map(({ author, presence, statement: _, ...entry }) => ({
          ...entry,
          address: `${author.name}@${label}`,
          client: author.client,
          project: author.project,
          ...(author.projectKey === undefined ? {} : { projectKey: author.projectKey }),
          ...whose,
          isHuman: false,
          presence: isPresent ? presence : 'away',
        }))
        return [person, ...listed]
      },
    )
  }

  /** How an author or a machine is shown here. */
  viewOf(place: Place): AuthorView & { readonly machine: string } {
    if (place.owner === this.#parts.owner || place.host === this.#parts.self)
      return { machine: place.machine }
    return { machine: labelOf(place, this.machines()), otherOwner: place.owner }
  }

  #look(): KnownMachine[] {
    const { own, owner: ours } = this.#parts
    const others = [...this.#others.values()]
    const all = [
      { ...own(), seenMs: Number.POSITIVE_INFINITY },
      ...others.filter(({ owner }) => owner === ours),
      ...others.filter(({ owner }) => owner !== ours),
    ]
    // A machine can state any key as its assistant. The one that comes first has it.
    const taken = new Set(all.map(({ owner }) => owner))
    return all.map((machine) => {
      const assistants = machine.assistants.filter(({ id }) => !taken.has(id))
      for (const { id } of assistants) taken.add(id)
      const isOwn = machine.owner === ours
      return {
        ...machine,
        assistants,
        isOwn,
        label: isOwn ? machine.machine : labelOf(machine, all),
      }
    })
  }

  /** A stored roster that does not count is set aside. */
  #load(row: MachineRow): void {
    const { clock, database, self } = this.#parts
    const [{ aside }, key] = [database, { agent: row.agent }]
    const seenMs = Math.min(row.seenMs, clock.wallMs())
    const roster = rosterType.decode(row.roster)
    const isOther = parseAgentId(row.agent).ok && row.agent !== self
    const machine = roster.ok && isOther ? readRoster(row.agent, roster.value, seenMs) : undefined
    if (!roster.ok || machine === undefined) aside.move('machine', key, 'it is no valid roster')
    else if (!this.isPartner(machine.owner))
      aside.moveUndamaged('machine', key, 'its owner is not accepted')
    else if (!this.isAdmitted(row.agent, machine.owner)) {
      this.#dismissed.take(row.agent, () => true)
      aside.moveUndamaged('machine', key, 'its machine is not trusted')
    } else {
      const entry = { ...machine, seenMs, statement: roster.value.machine, stored: row }
      if (machine.leases.length === roster.value.leases.length) this.#others.set(row.agent, entry)
      else {
        aside.copy('machine', key, 'it has leases that cannot be true')
        this.#keep(entry)
      }
    }
  }

  /** Stores what is believed of a roster. Keys that another machine has stated first stay there. */
  #keep(entry: Entry): void {
    const { database, owner: ours } = this.#parts
    const { host, owner, statement, leases, seenMs } = entry
    const rivals = [...this.#others.values()].filter(
      (other) => other.host !== host && (other.owner === ours || owner !== ours),
    )
    const taken = new Set(rivals.flatMap(({ assistants }) => assistants.map(({ id }) => id)))
    const assistants = entry.assistants.filter(({ id }) => !taken.has(id))
    const roster = rosterType.encode(writeRoster(statement, assistants, leases))
    const before = this.#others.get(host)?.stored
    const isStored =
      before !== undefined &&
      seenMs - before.seenMs < rewriteMs &&
      equalBytes(before.roster, roster)
    const stored = isStored ? before : { agent: host, roster, seenMs }
    if (!isStored) database.putMachine(stored)
    this.#others.set(host, { ...entry, assistants, stored })
    this.#strangers.delete(host)
    this.#owners.delete(host)
    this.changed()
  }

  #forget(host: AgentId): void {
    this.#strangers.delete(host)
    this.#owners.delete(host)
    this.changed()
    if (this.#others.delete(host)) this.#parts.database.forgetMachine(host)
  }

  #ownerOf(host: AgentId): AgentId | undefined {
    return (this.#others.get(host) ?? this.#strangers.peek(host))?.owner ?? this.#owners.peek(host)
  }

  #isRefused(owner: AgentId): boolean {
    return this.#parts.database.owner(owner)?.standing === 'refused'
  }
}

function bounded({ machine, seats, leases }: Roster): Roster {
  return {
    machine,
    seats: seats.slice(0, strangerEntriesMax),
    leases: leases.slice(0, strangerEntriesMax),
  }
}

/** The machine of another owner goes by its id if its name could be taken for that of another. */
function labelOf({ host, machine }: Place, all: readonly Place[]): string {
  const fold = (name: string) => name.normalize('NFKC').toLowerCase()
  const isShared = all.some((other) => other.host !== host && fold(other.machine) === fold(machine))
  return isShared || parseAgentId(machine).ok ? host : machine
}
