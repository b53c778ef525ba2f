// The store of a cluster that keeps everything in a store that others run, such as etcd. Its members
// need no sessions with each other.

import { type Clock, hexEncode, type Logger, type Random, sleep, utf8Encode } from '@myelin/base'
import { membershipOf, SharedStore, type StoreEvent } from '@myelin/consensus'
import { openKeyValues } from '@myelin/engines'
import type { ClusterKind } from '@myelin/engines/replicas'
import { NodeError } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import type { HttpRules } from '@myelin/transport/http'
import { clusterFault } from '../call-errors.ts'
import type { ClusterStore } from '../cluster-store.ts'
import { isHandoverKey } from '../handover-keys.ts'
import { silenceMs } from '../limits.ts'
import { ExternalChanges } from '../watch/external-changes.ts'
import { idKey, idOf, KnownValues } from './known-values.ts'

export interface ExternalStoreParts {
  readonly agent: { readonly id: AgentId }
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  readonly http?: HttpRules | undefined
  changed(event: StoreEvent): void
  isWatched(): boolean
}

/** How long a new member waits until it gets all further changes. */
const startMs = 10_000

/** Opens the store at a new address, if that has the data of this cluster up to `revision`. */
export async function openMovedStore(
  parts: ExternalStoreParts,
  kind: ClusterKind,
  revision: number,
): Promise<ClusterStore> {
  await using values = await openKeyValues({
    url: kind.at ?? '',
    clock: parts.clock,
    http: parts.http,
  })
  const members = await values.list('members/')
  const isMember = members.entries.some(({ key }) => key === `members/${parts.agent.id}`)
  // An agent that has joined with an earlier version knows no id.
  if (!isMember || (kind.storeId !== undefined && kind.storeId !== (await idOf(values))))
    throw clusterFault(`${values.place} holds no cluster, or another one; move the data first`)
  if (members.revision < revision) {
    const why = `is at revision ${members.revision}, and this agent has seen ${revision}`
    throw clusterFault(`${values.place} ${why}; values and fences of locks would go back`)
  }
  return await openExternalStore(parts, kind, false)
}

/** With `isNew`, this agent becomes a member. Otherwise the store need not answer yet. */
export async function openExternalStore(
  parts: ExternalStoreParts,
  kind: ClusterKind,
  isNew: boolean,
): Promise<ClusterStore> {
  const { agent, clock, random, logger } = parts
  const opened = await openKeyValues({ url: kind.at ?? '', clock, http: parts.http })
  let { storeId } = kind
  const values = new KnownValues(opened, isNew ? undefined : storeId, logger)
  const store = new SharedStore({
    values,
    self: agent.id,
    clock,
    logger,
    isWatched: parts.isWatched,
    isHidden: isHandoverKey,
    changed: (event) => parts.changed(event),
  })
  if (isNew) {
    try {
      await opened.put(idKey, utf8Encode(hexEncode(random.fill(new Uint8Array(16)))), 0)
      storeId = await idOf(opened)
      values.id = storeId
      await store.setMember(agent.id, true)
    } catch (error) {
      await store[Symbol.asyncDispose]()
      throw error
    }
    // If the store goes away at this moment, the agent follows it later.
    const waited = new AbortController()
    await Promise.race([store.started, sleep(clock, startMs, waited.signal).catch(() => {})])
    waited.abort()
  }
  void store.started.then(() => {
    if (values.warning) logger.log('warn', 'cluster-store-unsafe', values.warning)
  })
  const closing = new AbortController()
  const feed = new ExternalChanges({ values, clock, storeId: storeId ?? '', store })
  const voters = async () =>
    [...(await store.members())].flatMap(([id, isVoter]) => (isVoter ? [id] : []))
  return {
    level: 'raft',
    feed,
    closed: closing.signal,
    fences: (prefix) => store.fences(prefix),
    get decisions() {
      return store.decisions
    },
    outside: { kind: { ...kind, ...(storeId && { storeId }) }, revision: () => store.revision },
    health: () => {
      const { outage } = store
      if (values.health[0]?.state === 'fault') return values.health
      const isOut = outage !== undefined && clock.monotonicMs() - outage.sinceMs >= silenceMs
      if (!isOut && values.health.length > 0) return values.health
      if (!isOut && values.warning) return [{ check: 'store', state: 'warning', ...values.warning }]
      if (!isOut)
        return [{ check: 'store', state: 'ok', says: `the cluster is kept at ${values.place}` }]
      const says = `nothing is decided: ${outage.reason}`
      const mend = outage.isRefused
        ? 'put that right at the server, or name another login with: myelin cluster move ADDRESS'
        : `start ${values.place}; if it has moved, run: myelin cluster move ADDRESS`
      return [{ check: 'store', state: 'fault', says, mend }]
    },
    status: async () => {
      const members = await store.members()
      const learners = [...members].flatMap(([id, isVoter]) => (isVoter ? [] : [id]))
      const { revision } = store
      return {
        at: values.place,
        tolerates: 'crashes',
        role: 'follower',
        term: 0,
        leader: undefined,
        committed: revision,
        applied: revision,
        matches: new Map(),
        isRecovering: false,
        ...(storeId !== undefined && { id: storeId }),
        isRemoved: !members.has(agent.id),
        members: membershipOf(await voters(), learners),
      }
    },
    voters,
    get: (key) => store.get(key),
    list: (prefix) => store.list(prefix),
    do: (request) => store.do(request),
    changeMembers: async (changes) => {
      for (const { kind: to, node } of changes.filter((change) => change.kind !== 'update'))
        await store.setMember(node, to === 'remove' ? undefined : to !== 'learner')
    },
    transfer: () => {
      const message = `${values.place} chooses its leader itself`
      throw new NodeError('NODE_CLUSTER', message, { kind: 'usage' })
    },
    [Symbol.asyncDispose]: () => {
      closing.abort(clusterFault('this agent has left the cluster, or opened it anew'))
      return store[Symbol.asyncDispose]()
    },
  }
}
