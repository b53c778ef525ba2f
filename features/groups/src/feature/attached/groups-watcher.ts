// `groups.watch` in an attached program. An agent that restarts gets its waiting mail before the program
// is back, so the listener then gets the invitations and joins that it has missed.

import type { AsyncReads } from '@myelin/feature/attached'
import type { Invitation } from '../../joining/invitation.ts'
import { shielded } from '../../listeners.ts'
import type { DoorGroupsEvent } from '../door-protocol.ts'
import type { DoorGroup, GroupsEventOf } from './door-group.ts'
import type { GroupClient } from './group-client.ts'

export async function watchGroups(
  client: GroupClient,
  handleOf: (group: { readonly id: string }) => Promise<DoorGroup<AsyncReads>>,
  listener: (event: GroupsEventOf<AsyncReads>) => void,
): Promise<Disposable> {
  /** The invitations and the joined groups that were there at the start, or have been reported. */
  let known: Set<string> | undefined
  const kept = client.keep('the watcher of the groups', async (methods, signal) => {
    const events = await methods.follow('group-events', {}, signal)
    const { invitations } = await methods.call('group-invitations', {}, signal)
    const { groups } = await methods.call('group-list', {}, signal)
    const isAwaited = (id: string) =>
      known?.has(`joined ${id}`) ||
      known?.values().some((name) => name.startsWith(`invited ${id} `))
    const present: DoorGroupsEvent[] = [
      ...invitations.map((invitation) => ({ kind: 'invited', invitation }) as const),
      // A group to which the agent was not invited may be one that it has created.
      ...groups
        .filter(({ id, isMember }) => isMember && isAwaited(id))
        .map(({ id }) => ({ kind: 'joined', group: id }) as const),
    ]
    const missed = present.filter((event) => known?.has(nameOf(event)) === false)
    const report = async (one: DoorGroupsEvent) => {
      const event =
        one.kind === 'joined' ? { ...one, group: await handleOf({ id: one.group }) } : one
      known?.add(nameOf(one))
      if (!signal.aborted) shielded(client.door.logger, () => listener(event))
    }
    const serve = async () => {
      for (const event of missed) await report(event)
      known = new Set(present.map(nameOf))
      const reported = new Set(missed.map(nameOf))
      for await (const event of events) if (!reported.delete(nameOf(event))) await report(event)
    }
    return { ended: serve() }
  })
  await kept.ready
  return kept
}

function nameOf(event: DoorGroupsEvent): string {
  return event.kind === 'invited'
    ? invitationName(event.invitation)
    : `${event.kind} ${event.group}`
}

function invitationName({ group, from, expiresMs }: Invitation): string {
  return `invited ${group} ${from} ${expiresMs}`
}
