// The methods for the values, locks and decisions of a cluster. Locks and proposals have numbers that count
// only on the connection that has got them.

import { EventEmitter, on } from 'node:events'
import {
  type CallBasics,
  doorLocksOf,
  lockOption,
  type MethodCalls,
  parameterFault,
  perConnection,
  quoted,
} from '@myelin/feature'
import { eventFlow } from '@myelin/feature/methods'
import { clusterFault } from '../call-errors.ts'
import type { Judge } from '../cluster-options.ts'
import { type ClusterLock, type ClusterWriteOptions, partsOf } from '../locks/cluster-lock.ts'
import type { Cluster } from './agent-cluster.ts'
import type { ClusterListeners } from './listeners.ts'
import type { ClusterMethods, DoorProposal } from './protocol.ts'

type Call = CallBasics & {
  readonly running: Cluster
  readonly slot: { readonly attached: { readonly listeners: ClusterListeners } }
}

/** Proposals that wait for the verdict of one program. It does not vote on further ones. */
const verdictsMax = 1000

const heldBy = perConnection(() => ({
  count: 0,
  /** `release` says whether the lock was still held. */
  locks: new Map<number, { readonly lock: ClusterLock; release(): Promise<boolean> }>(),
  verdicts: new Map<number, PromiseWithResolvers<boolean>>(),
}))

type StoreMethod =
  `cluster-${'member' | 'get' | 'put' | 'delete' | 'list' | 'changes' | 'cursor' | 'events' | 'replica'}`
type LockMethod = `cluster-${'lock' | 'lease' | 'unlock'}`
type DecisionMethod = `cluster-${'propose' | 'decisions' | 'judge' | 'verdict'}`

export const doorCalls: MethodCalls<
  Pick<ClusterMethods, StoreMethod | LockMethod | DecisionMethod>,
  Call
> = {
  'cluster-member': (_params, { running }) => ({ isMember: running.isMember }),
  'cluster-get': async ({ key, ...options }, { running }) =>
    (await running.get(key, options)) ?? { revision: 0 },
  'cluster-put': async ({ key, value, ...conditions }, call) => {
    const { isDone, revision } = await call.running.put(key, value, optionsOf(conditions, call))
    return { isDone, revision }
  },
  'cluster-delete': async ({ key, ...conditions }, call) => {
    const { isDone, revision } = await call.running.delete(key, optionsOf(conditions, call))
    return { isDone, revision }
  },
  'cluster-list': async ({ prefix }, { running }) => ({ keys: await running.list(prefix) }),
  'cluster-changes': async (options, { running, signal }) => {
    const changes = await running.follow({ ...options, signal })
    return (async function* () {
      yield* changes
      throw clusterFault('the agent is closed', 'closed')
    })()
  },
  'cluster-cursor': async (_params, { running }) => ({ cursor: await running.cursor() }),
  'cluster-events': (_params, { slot, signal }) =>
    eventFlow(signal, (emit) => slot.attached.listeners.watch(emit)),
  'cluster-replica': async (_params, { running }) => {
    const status = await running.status()
    return { ...status, matches: Object.fromEntries(status.matches) }
  },
  'cluster-lock': holdLock,
  'cluster-lease': async ({ lock }, call) => {
    const held = heldBy(call).locks.get(lock)
    return { remainingMs: (held && (await partsOf(held.lock)?.lease.remainingMs())) ?? 0 }
  },
  'cluster-unlock': async ({ lock }, call) => ({
    wasHeld: (await heldBy(call).locks.get(lock)?.release()) ?? false,
  }),
  'cluster-propose': async ({ topic, value, forMs, ...level }, { running }) =>
    await running.propose(topic, value, { ...level, timeoutMs: forMs }),
  'cluster-decisions': async (_params, { running }) => {
    const decisions = await running.decisions()
    return (async function* () {
      for (const [id, decision] of decisions) yield { id, ...decision }
    })()
  },
  'cluster-judge': judge,
  'cluster-verdict': ({ proposal, isFor }, call) => {
    const verdict = heldBy(call).verdicts.get(proposal)
    if (verdict === undefined) throw parameterFault(`the proposal ${proposal} awaits no verdict`)
    if (isFor === undefined) verdict.reject(clusterFault('the judge has failed'))
    else verdict.resolve(isFor)
    return {}
  },
}

function optionsOf(
  { lock, ...condition }: Omit<ClusterMethods['cluster-delete']['params'], 'key'>,
  call: Call,
): ClusterWriteOptions {
  return { ...condition, ...lockOption(lock, call) } as ClusterWriteOptions
}

async function holdLock(
  { key, timeoutMs, ...options }: ClusterMethods['cluster-lock']['params'],
  call: Call,
): Promise<ClusterMethods['cluster-lock']['result']> {
  const [own, numbered] = [heldBy(call), doorLocksOf(call)]
  const number = ++own.count
  const end = Promise.withResolvers<void>()
  const take = async (signal: AbortSignal) => {
    const lock = await call.running.lock(key, { ...options, signal })
    const release = async () => {
      if (!own.locks.delete(number)) return false
      numbered.delete(number)
      const wasHeld = !lock.signal.aborted
      end.resolve()
      await lock[Symbol.asyncDispose]()
      return wasHeld
    }
    own.locks.set(number, { lock, release })
    numbered.set(number, lock)
    whenAborted(call.signal, release)
    whenAborted(lock.signal, end.resolve)
    return lock
  }
  const limit = { timeoutMs, what: `the lock ${quoted(key)}` }
  const lock = await (timeoutMs === undefined ? take(call.signal) : call.within(limit, take))
  return (async function* () {
    yield { lock: number, fence: lock.fence }
    await end.promise
    lock.signal.throwIfAborted()
  })()
}

async function* judge({ topic }: { readonly topic: string }, call: Call) {
  const { judges } = call.slot.attached.listeners
  if (judges.has(topic)) throw parameterFault(`the topic ${quoted(topic)} has a judge already`)
  const own = heldBy(call)
  const arrivals = new EventEmitter()
  const proposals = on(arrivals, 'proposal', { signal: call.signal })
  const waiting = new Set<PromiseWithResolvers<boolean>>()
  const ask: Judge = (value, by) => {
    if (own.verdicts.size >= verdictsMax) throw clusterFault('the judge does not answer')
    const [proposal, verdict] = [++own.count, Promise.withResolvers<boolean>()]
    own.verdicts.set(proposal, verdict)
    waiting.add(verdict)
    arrivals.emit('proposal', { proposal, value, by })
    return verdict.promise.finally(() => own.verdicts.delete(proposal) && waiting.delete(verdict))
  }
  judges.set(topic, ask)
  whenAborted(call.signal, () => {
    if (judges.get(topic) === ask) judges.delete(topic)
    for (const verdict of waiting) verdict.reject(clusterFault('the judge has gone'))
  })
  for await (const [proposal] of proposals) yield proposal as DoorProposal
}

function whenAborted(signal: AbortSignal, run: () => unknown): void {
  if (signal.aborted) run()
  else signal.addEventListener('abort', () => void run())
}
