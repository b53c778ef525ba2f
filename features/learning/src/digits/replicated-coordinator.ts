// Several coordinators of one training, of which one leads at a time. They share a cluster: a lock
// says who leads, and the checkpoint of each round is one of its values. If the leader fails, the
// next one goes on after the last finished round.
//
// A leader that was cut off may not know yet that it has been replaced. It stores a checkpoint only
// if nobody else has stored one since its last, so no finished round is replaced by an older one. The same
// holds for the account of a privacy budget, so no leader spends what another one has spent.

import { type Store, sleep, utf8Decode, utf8Encode } from '@myelin/base'
import { Refusal } from '@myelin/fabric'
import { LearningError } from '../errors.ts'
import type { SwarmEvent } from '../rounds/events.ts'
import { checkpointPath, loadCheckpoint } from './checkpoint.ts'
import { firstNetwork } from './plan.ts'
import { accountPath } from './swarm-budget.ts'
import {
  runSwarmCoordinator,
  type SwarmCoordinatorOptions,
  type SwarmOutcome,
} from './swarm-coordinator.ts'

/** What the coordinators need of the cluster that they share. `agent.cluster` has it. */
export interface TrainingCluster {
  get(key: string): Promise<{ readonly value: Uint8Array; readonly revision: number } | undefined>
  /** With `if`, stores the value only if it still has that revision; 0 if there must be none. */
  put(
    key: string,
    value: Uint8Array,
    options?: { readonly if?: number },
  ): Promise<{ readonly isDone: boolean; readonly revision: number }>
  delete(key: string): Promise<unknown>
  lock(
    key: string,
    options: { readonly ttlMs: number; readonly signal: AbortSignal },
  ): Promise<AsyncDisposable & { readonly fence: number; readonly signal: AbortSignal }>
  watch(watcher: (event: { readonly kind: string; readonly key?: string }) => void): Disposable
}

/** Options of `runReplicatedCoordinator`. */
export interface ReplicatedCoordinatorOptions
  extends Omit<SwarmCoordinatorOptions, 'store' | 'onEvent'> {
  readonly cluster: TrainingCluster
  /** Called for each event of the training while this coordinator leads. */
  readonly onEvent?: (event: SwarmEvent | LeadershipEvent) => void
}

/** Who leads, as one coordinator sees it. */
export type LeadershipEvent =
  /** This coordinator leads. `fence` rises with each change of the leader. */
  | { readonly kind: 'leading'; readonly fence: number }
  /** Another one leads, or will. */
  | { readonly kind: 'standing-by' }

const outcomeKey = 'swarm.outcome'
const lockKey = 'swarm.leader'
/** How long the others wait for a leader that has disappeared. */
const leaderTtlMs = 4_000
const retryMs = 500

/**
 * Runs one of several coordinators to the end of the training. Call it at each of them with the
 * same plan. All resolve with the outcome; keep the agent open for some seconds after that, so that
 * the others learn it. Rejects like `runSwarmCoordinator`, and with
 * `LEARNING_OPTION_INVALID` if the others have another plan.
 */
export async function runReplicatedCoordinator(
  options: ReplicatedCoordinatorOptions,
): Promise<SwarmOutcome> {
  const { cluster, clock, signal, logger, onEvent } = options
  const before = (await whenDecided(options, () => cluster.get(outcomeKey)))?.revision ?? 0
  const finished = new AbortController()
  using _watch = cluster.watch(({ kind, key }) => {
    if (kind === 'value' && key === outcomeKey) finished.abort()
  })
  const ended = AbortSignal.any([signal, finished.signal])
  for (;;) {
    const standingBy = refuseWorkers(options)
    onEvent?.({ kind: 'standing-by' })
    const lock = await cluster.lock(lockKey, { ttlMs: leaderTtlMs, signal: ended }).catch(() => {})
    standingBy[Symbol.dispose]()
    signal.throwIfAborted()
    const found = await whenDecided(options, () => cluster.get(outcomeKey))
    if (found !== undefined && found.revision > before) {
      await lock?.[Symbol.asyncDispose]()
      return JSON.parse(utf8Decode(found.value) ?? '') as SwarmOutcome
    }
    if (lock === undefined) {
      await sleep(clock, retryMs, signal)
      continue
    }
    await using _lock = lock
    onEvent?.({ kind: 'leading', fence: lock.fence })
    try {
      const store = await checkpointStore(options)
      const leading = AbortSignal.any([signal, lock.signal])
      const { cluster: _, ...alone } = options
      const outcome = await runSwarmCoordinator({ ...alone, store, signal: leading })
      const told = utf8Encode(JSON.stringify(outcome))
      await whenDecided(options, () => cluster.put(outcomeKey, told))
      await whenDecided(options, () => cluster.delete(checkpointPath))
      if (options.plan.privacy !== undefined)
        await whenDecided(options, () => cluster.delete(accountPath(options.plan)))
      return outcome
    } catch (error) {
      signal.throwIfAborted()
      if (!lock.signal.aborted && !(error instanceof Replaced)) throw error
      logger.log('warn', 'leadership-lost', { fence: lock.fence })
    }
  }
}

/** Another coordinator has stored a value since this coordinator has seen it. */
class Replaced extends LearningError {
  constructor() {
    super('LEARNING_SWARM_FAILED', 'another coordinator has taken over')
  }
}

/** Workers ask one coordinator after the other until one accepts them. */
function refuseWorkers({ agent }: ReplicatedCoordinatorOptions): Disposable {
  return agent.handle('coordination', () => {
    throw new Refusal('this coordinator is standing by; ask the next one', {
      reason: 'standing_by',
    })
  })
}

/** A cluster that has no majority for a while decides later. */
async function whenDecided<Value>(
  { clock, signal }: ReplicatedCoordinatorOptions,
  ask: () => Promise<Value>,
): Promise<Value> {
  for (;;) {
    try {
      return await ask()
    } catch (error) {
      if ((error as { code?: unknown }).code !== 'CONSENSUS_NO_QUORUM') throw error
      await sleep(clock, retryMs, signal)
    }
  }
}

/** The part of a store that a training uses, over values of the cluster. */
async function checkpointStore(options: ReplicatedCoordinatorOptions): Promise<Store> {
  const { cluster, plan } = options
  const values = new Map<string, Awaited<ReturnType<TrainingCluster['get']>>>()
  const keys = [checkpointPath, ...(plan.privacy === undefined ? [] : [accountPath(plan)])]
  for (const key of keys) values.set(key, await whenDecided(options, () => cluster.get(key)))
  const stored = values.get(checkpointPath)
  const store: Store = {
    get: async (key) => values.get(key)?.value,
    put: async (key, value) => {
      const revision = values.get(key)?.revision ?? 0
      const put = await whenDecided(options, () => cluster.put(key, value, { if: revision }))
      if (!put.isDone) throw new Replaced()
      values.set(key, { value, revision: put.revision })
    },
    // The others need the values until they know the outcome.
    delete: async () => {},
    list: async () => keys.filter((key) => values.get(key) !== undefined),
  }
  const isOurs = await loadCheckpoint(store, plan, firstNetwork(plan).weights.length)
  if (stored === undefined || isOurs !== undefined) return store
  const message = 'the other coordinators train something else; start all with the same options'
  throw new LearningError('LEARNING_OPTION_INVALID', message)
}
