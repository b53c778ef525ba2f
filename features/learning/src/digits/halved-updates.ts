// Collects the updates of a round with two servers, as the first of them. The second one is a worker that has
// registered with a key.

import { base64Encode, describeError, err, ok, type Random, type Result } from '@myelin/base'
import { type Agent, type Coordinator, FabricError } from '@myelin/fabric'
import type { AgentId } from '@myelin/identity'
import type { Coordination, NeuralUpdate } from '@myelin/wire'
import { LearningError } from '../errors.ts'
import { uploadRange } from '../limits.ts'
import {
  beginMessage,
  checkMessage,
  halvedEncoding,
  isGenuine,
  keyMessage,
  levelMax,
  offerMessage,
  type SecondServerKey,
  sumsOf,
  totalMessage,
  uploadActions,
  uploadMessage,
} from '../two-servers/messages.ts'
import { swarmModel } from './plan.ts'
import type { ReadUpdate, UpdateCollector } from './update-collector.ts'

export interface HalvedUpdatesParts {
  readonly agent: Pick<Agent, 'request'>
  readonly coordinator: Pick<Coordinator, 'workers'>
  readonly random: Random
  readonly signal: AbortSignal
}

/** The second server that each coordinator has found first. No worker can take its place later. */
const chosen = new WeakMap<object, AgentId>()

/** Returns the second server among the workers, if it is there. */
export function findSecondServer(
  coordinator: Pick<Coordinator, 'workers'>,
): { readonly agent: AgentId; readonly key: SecondServerKey } | undefined {
  for (const { agent, metadata } of coordinator.workers) {
    if (metadata.length === 0 || agent !== (chosen.get(coordinator) ?? agent)) continue
    const key = keyMessage.decode(metadata)
    if (!key.ok || !isGenuine(key.value, agent)) continue
    chosen.set(coordinator, agent)
    return { agent, key: key.value }
  }
  return undefined
}

/** Begins a round. Each update counts the same, since the number of its examples is as hidden as its values. */
export async function halvedUpdates(
  before: Float32Array,
  parts: HalvedUpdatesParts,
): Promise<UpdateCollector> {
  const { agent, coordinator, random, signal } = parts
  const second = findSecondServer(coordinator)
  if (second === undefined) throw lost()
  const ask = async (action: string, body: Uint8Array) => {
    const answer = await agent.request(second.agent, 'coordination', { action, body }, { signal })
    return (answer.payload as Coordination).body
  }
  const terms = {
    id: random.fill(new Uint8Array(32)),
    values: before.length,
    range: uploadRange,
  }
  const verifyKey = await ask(uploadActions.begin, beginMessage.encode(terms))
  const sums = sumsOf(terms)
  const failed = Promise.withResolvers<never>()
  failed.promise.catch(() => {})
  const nonces: Uint8Array[] = []
  const shares: (readonly bigint[])[] = []
  const read = async ({
    model,
    encoding,
    data,
  }: NeuralUpdate): Promise<Result<ReadUpdate, string>> => {
    if (model !== swarmModel || encoding !== halvedEncoding) return err('the update is not halved')
    const upload = uploadMessage.decode(data)
    if (!upload.ok) return upload
    const { nonce, publicShare, share, sealedShare } = upload.value
    const check = sums.check(0, verifyKey, { nonce, publicShare, inputShare: share })
    if (!check.ok) return check
    const { state, verifier } = check.value
    const question = { id: terms.id, nonce, publicShare, sealedShare, verifier }
    try {
      const combined = await ask(uploadActions.check, checkMessage.encode(question))
      const accepted = sums.accept(state, combined)
      if (!accepted.ok) return accepted
      const count = () => {
        nonces.push(nonce)
        shares.push(accepted.value)
      }
      return ok({ count })
    } catch (error) {
      signal.throwIfAborted()
      // The second server has refused the update, unless it is the one that has a problem.
      if (error instanceof FabricError && error.code === 'FABRIC_HANDLER_REFUSED')
        return err(describeError(error))
      failed.reject(lost(error))
      return await failed.promise
    }
  }
  return {
    parameters: { upload: base64Encode(offerMessage.encode({ ...terms, ...second.key })) },
    read,
    failed: failed.promise,
    finish: async () => {
      const other = await ask(uploadActions.total, totalMessage.encode({ id: terms.id, nonces }))
      const total = sums.total([sums.sum(shares), other])
      // A share of the second server that is made up gives numbers that no uploads add up to.
      if (!total.ok || total.value.some((sum) => sum > levelMax * nonces.length)) {
        const fault = total.ok ? 'sum_out_of_range' : total.fault
        throw new LearningError('LEARNING_SWARM_FAILED', `there is no sum: ${fault}`)
      }
      const { range } = terms
      return before.map((weight, at) => {
        const level = total.value[at]! / nonces.length
        return weight + (level / levelMax) * 2 * range - range
      })
    },
  }
}

function lost(cause?: unknown): LearningError {
  const message = 'the second server is not there; start it and the coordinator again'
  return new LearningError('LEARNING_SWARM_FAILED', message, { cause })
}
