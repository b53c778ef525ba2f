// Decides whether a letter is taken, and whether it waits until the person here accepts its owner.

import { Refusal } from '@myelin/fabric'
import type { AgentId } from '@myelin/identity'
import type { Letter } from '../../letter.ts'
import { heldInAllMax, heldMax, unreadMax } from '../../limits.ts'
import type { Directory } from '../directory/directory.ts'
import type { MachineDatabase } from '../storage/machine-database.ts'

interface AdmissionParts {
  readonly database: MachineDatabase
  readonly directory: Directory
  /** The key of the person who owns this machine. */
  readonly owner: AgentId
}

/** Returns the state in which the letter is stored. Throws a `Refusal`. */
export function admitLetter(
  { id, from, to }: Letter,
  { database, directory, owner }: AdmissionParts,
): 'unread' | 'held' {
  const { letters } = database
  if (!directory.isAdmitted(from.host, from.owner))
    throw new Refusal('this machine takes letters only from machines that it trusts')
  if (database.owner(from.owner)?.standing === 'refused')
    throw new Refusal('the person who owns this machine has refused you')
  if (to !== owner && database.assistant({ id: to }) === undefined)
    throw new Refusal('this assistant is not here any more; ask "who" for the present ones')
  const isSecondAnswer =
    from.id === owner &&
    letters.find(to, id).some(({ sender, host }) => sender === owner && host !== from.host)
  if (isSecondAnswer) throw new Refusal('the question has been answered on another machine')
  const isPartner = directory.isPartner(from.owner)
  // Each owner has room of its own, so that none can crowd out the letters of another.
  const isFull = isPartner
    ? letters.countUnread(to, from.owner) >= unreadMax
    : letters.countHeld(from) >= heldMax || letters.countHeld() >= heldInAllMax
  if (isFull) throw new Refusal('too many letters wait there to be read')
  return isPartner ? 'unread' : 'held'
}
