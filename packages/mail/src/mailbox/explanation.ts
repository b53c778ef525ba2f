// Says which path the waiting mail for an agent takes, or why it takes none.

import type { AgentId } from '@myelin/identity'
import type { PathChoice, PathExplanation } from './path-choice.ts'
import type { MailPathName } from './ports.ts'
import { faultsOf, type Recipient } from './recipient.ts'

/** `usual` is the path of mail that names none. */
export function explainMail(
  paths: PathChoice,
  agent: AgentId,
  recipient: Recipient | undefined,
  usual: MailPathName | undefined,
): PathExplanation {
  const faults = recipient && faultsOf(recipient)
  const asked = [
    ...(recipient ? nextPathsOf(recipient) : []),
    // Mail that is in flight counts too.
    ...(recipient?.lanes.map((lane) => lane.wishes.from(0)) ?? []),
    usual,
  ].filter((path) => path !== undefined)
  const closed = asked.find((path) => paths.obstacle(agent, path, faults) !== undefined)
  const explained = paths.explain(agent, closed ?? asked[0], faults)
  const isCrowded = recipient?.messages && recipient.lanes.some((lane) => lane.isCrowded)
  if (!isCrowded || explained.path === undefined) return explained
  return { ...explained, reason: `${explained.reason}; the recipient has no room for more mail` }
}

/** The paths that the next mail of each lane asks for. */
export function nextPathsOf({ lanes }: Pick<Recipient, 'lanes'>): readonly MailPathName[] {
  return lanes.flatMap((lane) => {
    const path = lane.wishes.from(lane.cursor)
    return path === undefined || path === 'auto' ? [] : [path]
  })
}
