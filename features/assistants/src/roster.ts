// The roster of a machine: its assistants, and the leases that it keeps. It carries the statements
// that prove who the assistants are. Machines publish their rosters to each other.

import { type AgentId, publicKeyOf } from '@myelin/identity'
import { checks, schemaType } from '@myelin/wire'
import type { Presence } from './assistant.ts'
import { type Author, authorOf, ownerOfMachine, type Place } from './credentials.ts'
import { agentId, type Lease, leaseSchema, readLease } from './leases.ts'
import { leasesToldMax, rosterEntriesMax, taskBytesMax, unreadMax } from './limits.ts'
import { firstLine, withinBytes } from './plain-text.ts'
import { isBareName, projectName } from './project-key.ts'

/** The message type of a roster. */
export const rosterTypeName = 'assistant-roster'

/**
 * Stands for the owner and the clients in a card. That is the roster which a stranger gets: it has
 * addresses and nothing else.
 */
export const undisclosed = 'undisclosed'

/** What a machine tells about one of its assistants. */
export interface EntryNews {
  readonly id: AgentId
  /** The signed statement of the machine's agent. */
  readonly statement: Uint8Array
  readonly presence: Presence
  readonly task?: string
  readonly seenMs: number
  readonly unread: number
}

/** A roster as it travels. */
export interface Roster {
  /** The signed statement of the machine's owner. */
  readonly machine: Uint8Array
  /** The assistants. The name is part of the format. */
  readonly seats: Uint8Array[]
  readonly leases: Uint8Array[]
}

export interface RosterEntry extends Omit<EntryNews, 'task'> {
  readonly author: Author
  readonly task: string
}

/** A machine, as its verified roster describes it. */
export interface Machine extends Place {
  readonly assistants: readonly RosterEntry[]
  readonly leases: readonly Lease[]
}

const { bytes, count, listOf, oneOf, optional, text } = checks

const entryType = schemaType<EntryNews>({
  name: 'roster-seat',
  schema: {
    id: agentId,
    statement: bytes(),
    presence: oneOf('working', 'idle', 'away'),
    task: optional(text(taskBytesMax)),
    seenMs: count,
    unread: count,
  },
})

const leaseType = schemaType<Omit<Lease, 'isForeign'>>({
  name: 'roster-lease',
  schema: leaseSchema,
})

/** The message type in which rosters travel. */
export const rosterType = schemaType<Roster>({
  name: rosterTypeName,
  schema: {
    machine: bytes(),
    seats: listOf(bytes(), rosterEntriesMax),
    leases: listOf(bytes(), leasesToldMax),
  },
})

/** Takes the first assistants and leases, as many as a roster has room for. */
export function writeRoster(
  machine: Uint8Array,
  assistants: readonly EntryNews[],
  leases: readonly Lease[],
): Roster {
  return {
    machine,
    seats: assistants
      .slice(0, rosterEntriesMax)
      .map(({ task, ...entry }) => entryType.encode(task ? { ...entry, task } : entry)),
    leases: leases.slice(0, leasesToldMax).map((lease) => leaseType.encode(lease)),
  }
}

/**
 * Reads a roster that arrived at `nowMs`. Returns undefined if a statement in it is missing or
 * wrong. Leaves out leases that cannot be true, and assistants whose name or key came before.
 * Without `nowMs`, times are not judged.
 */
export function readRoster(
  host: AgentId,
  { machine, seats, leases }: Roster,
  nowMs = Number.MAX_SAFE_INTEGER,
): Machine | undefined {
  const place = ownerOfMachine(host, machine)
  if (!place.ok) return undefined
  const found: RosterEntry[] = []
  const taken = new Set<string>()
  for (const encoded of seats) {
    const entry = entryType.decode(encoded)
    if (!entry.ok) return undefined
    const { id, statement, presence, task = '', seenMs, unread } = entry.value
    const author = authorOf(publicKeyOf(id), host, { machine, assistant: statement })
    if (!author.ok || author.value.isHuman) return undefined
    if (taken.has(id) || taken.has(author.value.name)) continue
    taken.add(id).add(author.value.name)
    found.push({
      id,
      // A view would keep the whole message in memory.
      statement: Uint8Array.from(statement),
      presence,
      task: withinBytes(firstLine(task, taskBytesMax), taskBytesMax),
      seenMs: Math.min(seenMs, nowMs),
      unread: Math.min(unread, unreadMax),
      author: author.value,
    })
  }
  const kept = leases
    .map((lease) => leaseType.decode(lease))
    .flatMap((one) => (one.ok ? (readLease(one.value, nowMs) ?? []) : []))
  return { host, ...place.value, assistants: found, leases: withoutCopies(kept) }
}

/** A machine with 0.4.0 sends each lease again under the bare name of its project. */
function withoutCopies(leases: readonly Lease[]): Lease[] {
  const textOf = ({ holder, fence, project }: Lease) => `${holder} ${fence} ${projectName(project)}`
  const copied = new Set(leases.filter(({ project }) => !isBareName(project)).map(textOf))
  return leases.filter((lease) => !isBareName(lease.project) || !copied.has(textOf(lease)))
}
