// Follows what `myelin restore` prints. The operator does nothing that is not printed, so missing advice shows as a fault.

import type { Myelin } from './authority.ts'
import { sharedName } from './scene.ts'

/** An agent may need this long to start and to renew its certificate. */
const renewalMs = 120_000

export interface Restored {
  /** The command at the restored agent, and at the admin of the group. */
  readonly myelin: Myelin
  readonly elder: Myelin
  readonly agent: string
  /** Enrols the restored agent with a new token. */
  readonly enrol: () => Promise<unknown>
  /** What the operator remembers to have revoked at this agent since the backup, by name. */
  readonly revokedCallers: readonly string[]
  readonly revokedKeys: readonly string[]
  readonly cancelledJobs?: readonly string[]
}

/** The words of each command in a text: in quotes, or up to the end of a line. */
export function commandsIn(text: string): string[][] {
  const found = text.matchAll(/"myelin ([^"]+)"|(?:^|: )myelin ([^"\n]+)$/gm)
  return [...found].map(([, quoted, last]) => (quoted ?? last ?? '').split(' '))
}

/** The agent accepts its invitation and the owners of assistants by itself, and its vault meets the founder. */
export async function followRestore(printed: string, restored: Restored): Promise<void> {
  const { myelin, elder, agent, revokedCallers, revokedKeys } = restored
  const commands = commandsIn(printed)
  const named = (start: string) => commands.filter((words) => words.join(' ').startsWith(start))
  const isNamed = (start: string) => named(start).length > 0
  if (isNamed('dark revoke') || isNamed('dark confirm'))
    for (const name of revokedCallers) await myelin('dark', 'revoke', sharedName, name)
  for (const words of named('dark confirm')) if (words.length === 3) await myelin(...words)
  if (isNamed('htx ticket'))
    for (const name of revokedKeys) await myelin('htx', 'ticket', '--revoke', name)
  for (const words of named('htx ticket --confirm all')) await myelin(...words)
  if (isNamed('job cancel'))
    for (const id of restored.cancelledJobs ?? []) await myelin('job', 'cancel', id)
  const [, end = ''] = /certificate in the backup expire[ds] at (\S+Z)/.exec(printed) ?? []
  if (isNamed('enrol') && Date.parse(end) < Date.now() + renewalMs) await restored.enrol()
  // Until then, the agent has no session over which an invitation could come.
  if (isNamed('restore --done')) await myelin('restore', '--done')
  // A backup that is older than the membership names no group.
  const [invite = ['group', 'invite', sharedName, agent]] = named('group invite')
  if (/invites? (it|this agent) again/.test(printed)) await elder(...invite)
}
