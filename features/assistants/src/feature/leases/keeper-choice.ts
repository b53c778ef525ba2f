// Which machine keeps the leases of a project. Machines that know the same others choose the same one.

import { hexEncode, utf8Encode } from '@myelin/base'
import { sha256 } from '@myelin/crypto'
import { noProject } from '../../leases.ts'
import { isBareName, isSameProject, projectName } from '../../project-key.ts'
import { type Machine, undisclosed } from '../../roster.ts'
import type { KnownMachine } from '../directory/directory.ts'

/** `machines` can be reached, and this one is the first. One that has leases of the project goes on. */
export function chooseKeeper(
  machines: readonly KnownMachine[],
  project: string,
  isBusy: (machine: KnownMachine) => boolean,
): KnownMachine {
  const present = machines.filter((one, at) => at === 0 || isBareName(project) || knowsKeys(one))
  const busy = present.filter(isBusy)
  const working = present.filter((machine) => worksIn(machine, project))
  // Owners who share a project must choose among the same machines.
  const able = working.some(({ isOwn }) => !isOwn) ? working : present.filter(({ isOwn }) => isOwn)
  const rankOf = ({ host }: KnownMachine) =>
    hexEncode(sha256(utf8Encode(`${projectName(project)} ${host}`)))
  return (busy.length > 0 ? busy : able).reduce((first, next) =>
    rankOf(next) < rankOf(first) ? next : first,
  )
}

/** Machines with 0.4.0 choose only among these, and all have to choose the same keeper. */
function knowsKeys({ assistants }: KnownMachine): boolean {
  return assistants.some(({ author }) => author.projectKey !== undefined)
}

/** A machine that sends only a card has not accepted our owner. */
export function worksIn({ ownerName, assistants }: Machine, project: string): boolean {
  if (ownerName === undisclosed) return false
  return assistants.some(({ author }) =>
    isSameProject(author.projectKey ?? (author.project || noProject), project),
  )
}
