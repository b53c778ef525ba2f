// The types of groups in an attached program, and in a program that takes either kind of agent.

import type { Read } from '@myelin/feature/attached'
import type { Group } from '../../group.ts'
import type { GroupsEvent } from '../../groups-event.ts'
import type { Ballot, Ballots } from '../../votes/ballots.ts'
import type { AgentGroups } from '../agent-groups.ts'

type Identity = 'id' | 'name' | 'suite'
type State =
  | 'charter'
  | 'epoch'
  | 'authenticator'
  | 'members'
  | 'isMember'
  | 'isAdmin'
  | 'gaps'
  | 'successor'
type Messages = 'send' | 'alert' | 'messages' | 'inbox'
type Changes = 'invite' | 'withdraw' | 'remove' | 'amend' | 'update' | 'leave' | 'elect'
type Opening = 'create' | 'join' | 'enter' | 'open' | 'renew'

/** The proposals and votes of a group. */
export interface DoorBallots<Mode> extends Pick<Ballots, 'propose' | 'vote' | 'watch'> {
  /** Lists all known votes. Await the result. */
  list(): Read<Mode, readonly Ballot[]>
  /** Finds a vote by the id of its proposal. Await the result. */
  get(id: string): Read<Mode, Ballot | undefined>
}

/** A group whose keys may be in another process. Its properties are as new as its last result, event or message. */
export interface DoorGroup<Mode>
  extends Pick<Group, Identity | State | Messages | Changes | 'status' | 'watch'>,
    AsyncDisposable {
  /** The proposals and votes of the group. */
  readonly ballots: DoorBallots<Mode>
}

/** What happens in the groups of an agent. */
export type GroupsEventOf<Mode> =
  | Exclude<GroupsEvent, { readonly kind: 'joined' }>
  | { readonly kind: 'joined'; readonly group: DoorGroup<Mode> }

/** The groups of an agent. */
export type DoorGroups<Mode> = Pick<AgentGroups, 'decline' | 'invitations' | 'forget'> & {
  readonly [Name in keyof Pick<AgentGroups, Opening>]: (
    ...given: Parameters<AgentGroups[Name]>
  ) => Promise<DoorGroup<Mode>>
} & {
  /** Lists all groups. */
  list(): Promise<readonly DoorGroup<Mode>[]>
  /** Calls `listener` for each invitation, refusal and withdrawal, and for each group that the agent joins. */
  watch(listener: (event: GroupsEventOf<Mode>) => void): Promise<Disposable>
}
