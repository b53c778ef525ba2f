// The message in which the machines of a team tell each other what they know, as request and as answer.
// A colleague is told only your own machines, and is believed only about its own. Decisions and your
// name pass only between your own machines. Pure.

import { type AgentId, readAgentName } from '@myelin/identity'
import { checks, schemaType } from '@myelin/wire'
import { agentId } from '../../leases.ts'
import {
  colleaguesMax,
  machinesOfOwnerMax,
  nameBytesMax,
  removedMachinesMax,
} from '../../limits.ts'
import { undisclosed } from '../../roster.ts'
import { teamError } from './invitation-text.ts'
import { type MachineNote, openNote } from './machine-note.ts'
import type { Decision, TeamState } from './team-state.ts'

export interface TeamNews {
  /** The note of the sender. */
  readonly own: Uint8Array
  readonly machines: Uint8Array[]
  readonly decisions: Uint8Array[]
  readonly name?: string
  readonly namedMs?: number
  /** The secret of an invitation that the sender wants to use. */
  readonly secret?: Uint8Array
}

const { bytes, count, flag, listOf, oneOf, optional, text } = checks

export const teamNewsType = schemaType<TeamNews>({
  name: 'assistant-team',
  schema: {
    own: bytes(),
    machines: listOf(bytes(), (colleaguesMax + 1) * machinesOfOwnerMax),
    decisions: listOf(bytes(), colleaguesMax + removedMachinesMax),
    name: optional(text(nameBytesMax)),
    namedMs: optional(count),
    secret: optional(bytes()),
  },
})

export const decisionType = schemaType<Decision>({
  name: 'team-decision',
  schema: {
    about: oneOf('owner', 'machine'),
    id: agentId,
    name: text(nameBytesMax),
    isAccepted: flag,
    atMs: count,
  },
})

/** Undefined for a text that cannot be the name of an owner. */
export function readOwnerName(written: string): string | undefined {
  const name = readAgentName(written)
  return name === undisclosed ? undefined : name
}

/** Throws `ASSISTANT_TEAM`. */
export function requireOwnerName(written: unknown): string {
  const name = typeof written === 'string' ? readOwnerName(written) : undefined
  if (name !== undefined) return name
  throw teamError(
    'your name can have up to 64 letters, digits and ._- but no spaces, such as anna-k',
  )
}

export function newsFor(
  state: TeamState,
  reader: 'own' | 'colleague',
  { own, isShut }: { readonly own: MachineNote; isShut(host: AgentId): boolean },
): TeamNews {
  const isTold = ({ host, owner }: MachineNote) =>
    owner === own.owner ? !isShut(host) : reader === 'own' && state.decisions.owner.has(owner)
  const machines = [...state.notes.values()].filter(isTold).map(({ encoded }) => encoded)
  if (reader === 'colleague') return { own: own.encoded, machines, decisions: [] }
  const decisions = state.allDecisions
    .filter(({ about, id }) => about === 'machine' || state.standingOf(id) !== 'doubted')
    .map((decision) => decisionType.encode(decision))
  const name = state.name && { name: state.name.text, namedMs: state.name.atMs }
  return { own: own.encoded, machines, decisions, ...name }
}

/** Takes what the sender may say. Returns false if it is neither ours nor welcome. */
export function takeNews(
  state: TeamState,
  news: TeamNews,
  { sender, own }: { readonly sender: MachineNote; readonly own: MachineNote },
): boolean {
  const isOwn = sender.owner === own.owner
  if (!isOwn && !state.isWelcome(sender)) return false
  if (isOwn) takeDecisions(state, news)
  const isBelieved = ({ host, owner }: MachineNote) =>
    host !== own.host && (owner === sender.owner || (isOwn && state.decisions.owner.has(owner)))
  // Each note costs two signatures.
  const others = isOwn ? news.machines : news.machines.slice(0, machinesOfOwnerMax)
  for (const note of [sender, ...others.map(openNote)])
    if (note !== undefined && isBelieved(note)) state.note({ ...note, broughtBy: sender.host })
  return true
}

function takeDecisions(state: TeamState, { decisions, name = '', namedMs = 0 }: TeamNews): void {
  for (const encoded of decisions) {
    const decision = decisionType.decode(encoded)
    if (decision.ok) state.decide(decision.value)
  }
  const text = readOwnerName(name)
  if (text !== undefined) state.rename({ text, atMs: namedMs })
}
