// The wait of an agent that has asked to join a group.

import type { AgentId } from '@myelin/identity'
import { GroupError } from '../errors.ts'
import type { Group } from '../group.ts'
import type { GroupsEvent } from '../groups-event.ts'
import type { Listeners } from '../listeners.ts'

interface AwaitedJoin {
  readonly group: string
  /** The agent whose invitation was accepted, if any. */
  readonly from?: AgentId
  readonly signal: AbortSignal | undefined
}

/** Resolves with the group when this agent has joined it. */
export function awaitJoin(
  events: Listeners<GroupsEvent>,
  { group, from, signal }: AwaitedJoin,
): Promise<Group> {
  const { promise, resolve, reject } = Promise.withResolvers<Group>()
  const watcher = events.watch((event) => {
    if (event.kind === 'joined' && event.group.id === group) resolve(event.group)
    if (event.kind !== 'withdrawn' || event.group !== group || event.by !== from) return
    const message = `${from} has withdrawn its invitation; ask for a new one`
    reject(new GroupError('GROUP_FORBIDDEN', message, { kind: 'usage' }))
  })
  const abort = (): void => reject(signal?.reason)
  const end = (): void => {
    watcher[Symbol.dispose]()
    signal?.removeEventListener('abort', abort)
  }
  signal?.addEventListener('abort', abort, { once: true })
  if (signal?.aborted) abort()
  promise.then(end, end)
  return promise
}
