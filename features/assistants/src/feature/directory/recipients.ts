// Finds the recipient of a letter. Machines of our owner come before those of accepted owners. A
// stranger is found only by its full address, and never suggested.

import { type AgentId, parseAgentId } from '@myelin/identity'
import { humanName, readAddress } from '../../address.ts'
import type { Author } from '../../credentials.ts'
import { AssistantError } from '../../errors.ts'
import type { Machine } from '../../roster.ts'
import type { Directory } from './directory.ts'

/** Where a letter goes. */
export interface Destination {
  /** The key of the assistant or person. */
  readonly id: AgentId
  readonly host: AgentId
  /** The full address, `name@machine`. */
  readonly address: string
  /** Set if its owner is not accepted. */
  readonly stranger?: { readonly id: AgentId; readonly name: string }
}

type Labelled = Machine & { readonly label: string }

const suggestedMax = 12

/** Throws `ASSISTANT_UNKNOWN` with the names that there are. */
export function findRecipient(directory: Directory, written: string): Destination {
  const { name, machine: place } = readAddress(written)
  const machines = directory.machines()
  const own = machines.filter(({ isOwn }) => isOwn)
  const among = (some: readonly Labelled[]) => some.flatMap((one) => destinationsIn(one, name))
  const found =
    place === undefined
      ? firstFilled([own.slice(0, 1), own, machines].map(among))
      : atPlace(directory, name, place)
  const [first, second] = found
  if (first !== undefined && second === undefined) return certified(directory, first)
  if (first !== undefined && place !== undefined) {
    const ids = found.slice(0, suggestedMax).map(({ host }) => `${name}@${host}`)
    throw unknown(`several machines are called "${place}"; write to one of: ${ids.join(', ')}`)
  }
  if (name === humanName && place !== undefined) {
    const mend =
      'a machine is known once an assistant has joined there, or "myelin dashboard" has run'
    throw unknown(`there is no ${JSON.stringify(written.slice(0, 80))}; ${mend}`)
  }
  const others = firstFilled([among(machines), machines.flatMap((one) => destinationsIn(one))])
  const known = others.slice(0, suggestedMax).map(({ address }) => address)
  const mend =
    known.length === 0 ? 'no other assistant is known yet' : `write to one of: ${known.join(', ')}`
  throw unknown(`there is no ${JSON.stringify(written.slice(0, 80))}; ${mend}`)
}

/** The way back to the author of a letter. Throws `ASSISTANT_UNKNOWN` if it is closed. */
export function backTo(directory: Directory, author: Author): Destination {
  const { id, host, owner } = author
  const address = addressOf(directory, author)
  const isOther = directory.viewOf(author).otherOwner !== undefined
  if (directory.isAdmitted(host, owner) && (!isOther || directory.isPartner(owner)))
    return certified(directory, { id, host, address })
  throw unknown(`${address} gets no letters, because its machine was removed or its owner refused`)
}

function certified(directory: Directory, to: Destination): Destination {
  if (!directory.hasLapsed(to.host)) return to
  throw unknown(`${to.address} gets no letters until its machine has a valid certificate again`)
}

export function addressOf(directory: Directory, author: Author): string {
  return `${author.isHuman ? humanName : author.name}@${directory.viewOf(author).machine}`
}

function atPlace(directory: Directory, name: string, place: string): Destination[] {
  // A machine can give itself the id of another as its name.
  const isId = parseAgentId(place).ok
  const isNamed = ({ host, machine }: Machine) => (isId ? host : machine) === place
  const known = directory.machines().filter(isNamed)
  const named = firstFilled([known.filter(({ isOwn }) => isOwn), known])
  if (named.length > 0) return named.flatMap((machine) => destinationsIn(machine, name))
  return directory
    .strangers()
    .filter(isNamed)
    .flatMap((machine) => {
      const stranger = { id: machine.owner, name: machine.ownerName }
      const label = directory.viewOf(machine).machine
      return destinationsIn({ ...machine, label }, name).map((one) => ({ ...one, stranger }))
    })
}

function destinationsIn(
  { host, label, owner, assistants }: Labelled,
  wanted?: string,
): Destination[] {
  if (wanted === humanName) return [{ id: owner, host, address: `${humanName}@${label}` }]
  return assistants
    .filter(({ author }) => wanted === undefined || author.name === wanted)
    .map(({ id, author }) => ({ id, host, address: `${author.name}@${label}` }))
}

function firstFilled<Item>(lists: readonly (readonly Item[])[]): readonly Item[] {
  return lists.find((list) => list.length > 0) ?? []
}

function unknown(message: string): AssistantError {
  return new AssistantError('ASSISTANT_UNKNOWN', message, { kind: 'usage' })
}
