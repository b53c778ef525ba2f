// The implementation of the methods in door-protocol.ts.

import type { CallBasics, MethodCalls } from '@myelin/feature'
import { eventFlow } from '@myelin/feature/methods'
import type { AgentId } from '@myelin/identity'
import type { Group } from '../group.ts'
import type { RunningGroups } from './agent-groups.ts'
import type { DoorGroupEvent, DoorGroupsEvent, GroupDoorMethods } from './door-protocol.ts'

type Call = CallBasics & {
  readonly running: RunningGroups
  readonly host: { readonly fabric: { readonly id: AgentId } }
}

export const doorCalls: MethodCalls<GroupDoorMethods, Call> = {
  'group-state': async ({ group: name }, { running, host }) => {
    const group = await running.open(name)
    const status = await group.status()
    const { id, suite, epoch, authenticator, charter, members, isMember, isAdmin, gaps } = group
    const roster = {
      agent: host.fabric.id,
      charter,
      members,
      isMember,
      isAdmin,
      successor: group.successor,
    }
    return { id, suite, epoch: Number(epoch), authenticator, gaps, ...roster, ...status }
  },
  'group-invitations': async (_params, { running }) => ({
    invitations: await running.invitations(),
  }),
  'group-enter': async ({ group, via }, { running, peers, signal }) => ({
    id: (await running.enter(group, peers.target(via), { signal })).id,
  }),
  'group-renew': async ({ group, ...options }, { running }) => ({
    id: (await running.renew(group, given(options))).id,
  }),
  'group-amend': async ({ group, ...charter }, { running }) => {
    await (await running.open(group)).amend(given(charter))
    return {}
  },
  'group-update': async ({ group }, { running }) => {
    await (await running.open(group)).update()
    return {}
  },
  'group-forget': async ({ group }, { running }) => {
    await running.forget(group)
    return {}
  },
  'group-publish': async ({ group, type, payload }, { running }) => ({
    id: await (await running.open(group)).send(type, payload),
  }),
  'group-watch': ({ group }, { running, signal }) =>
    eventFlow(signal, (emit) => watchGroup(running, running.get(group), emit)),
  'group-events': (_params, { running, signal }) =>
    eventFlow<DoorGroupsEvent>(signal, (emit) =>
      running.listen((event) =>
        emit(event.kind === 'joined' ? { ...event, group: event.group.id } : event),
      ),
    ),
  'group-poll': async ({ group, question, ...options }, { running }) =>
    await (await running.open(group)).ballots.propose(question, options),
  'group-ballots': async ({ group, id }, { running }) => {
    const all = (await running.open(group)).ballots.list()
    return { ballots: all.filter(({ proposal }) => id === undefined || proposal.id === id) }
  },
}

/** The parameters of a call have no field that is undefined, although their type permits it. */
export function given<Params>(params: Params) {
  return params as { [Name in keyof Params]: Exclude<Params[Name], undefined> }
}

/** An agent that forgets a group and joins it again has a new `Group` with the same id. */
function watchGroup(
  running: RunningGroups,
  first: Group,
  emit: (event: DoorGroupEvent) => void,
): Disposable {
  const listeners = new DisposableStack()
  let watched = first
  const watch = () => {
    listeners.use(watched.ballots.watch(emit))
    listeners.use(
      watched.watch((event) =>
        emit(event.kind === 'epoch' ? { ...event, epoch: Number(event.epoch) } : event),
      ),
    )
  }
  watch()
  listeners.use(
    running.listen((event) => {
      if (event.kind !== 'joined' || event.group.id !== first.id) return
      const isNew = event.group !== watched
      watched = event.group
      if (isNew) watch()
      emit({ kind: 'rejoined' })
    }),
  )
  return listeners
}
