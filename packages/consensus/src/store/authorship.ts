// What the author of a command may say. Names and lists in a command are its claims: it can propose,
// vote and lock for itself only, and the voters are the members. Pure.

import { isBytes } from '@myelin/base'
import { storeNameLengthMax, termMsMax } from '../limits.ts'
import type { CommandOrigin } from '../replica/ports.ts'
import type { StoreCommand } from './commands.ts'
import type { Terms } from './terms.ts'

/** The version of the store's rules from which on it checks authors. */
export const authorsVersion = 2

/** Stands in the id that a proposal gets if another member has taken the one that it asked for. */
export const clashMark = '~'

/** The owner of a lock begins with the name of its member. */
export function memberOfOwner(owner: string): string {
  return owner.split(' ', 1)[0] as string
}

/** Whether a command speaks in the name of another member than its author. */
export function isForged(
  command: StoreCommand,
  { author, members }: Pick<CommandOrigin, 'author' | 'members'>,
): boolean {
  if (command.op === 'propose' || command.op === 'vote') return command.by !== author
  if (command.op !== 'lock' && command.op !== 'unlock') return false
  const named = memberOfOwner(command.owner)
  return named !== author && members.includes(named)
}

/** Whether a store whose members may lie lets a command take effect. */
export function isPermitted(command: StoreCommand, origin: CommandOrigin, terms: Terms): boolean {
  const { author } = origin
  switch (command.op) {
    case 'put':
      return isBytes(command.value)
    case 'lock': {
      const term = terms.of('lock', command.key)
      const isRenewable = term === undefined || (term.holder === author && !term.isOver)
      const isBounded = isTerm(command) && isName(command.key) && isName(command.owner)
      return isRenewable && isBounded && !isForged(command, origin)
    }
    case 'unlock': {
      const term = terms.of('lock', command.key)
      return term?.holder === author || term?.isOver === true
    }
    case 'propose': {
      const { id, value } = command
      const isBounded = isTerm(command) && isName(id) && !id.includes(clashMark)
      return isBounded && isBytes(value) && !isForged(command, origin)
    }
    case 'vote': {
      // The id of a decision that was made can be used again, for another proposal.
      const isSame =
        command.of === undefined || command.of === terms.of('decision', command.id)?.revision
      return isSame && !isForged(command, origin)
    }
    default:
      return true
  }
}

function isTerm({ ttlMs, forMs = ttlMs }: { readonly ttlMs: number; readonly forMs?: number }) {
  return forMs >= 0 && forMs <= termMsMax && ttlMs >= forMs && ttlMs <= 2 * termMsMax
}

function isName(text: string): boolean {
  return text.length <= storeNameLengthMax
}
