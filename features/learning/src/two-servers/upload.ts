// The worker's side of rounds with two servers: it writes the change of its weights as whole numbers, and
// splits them. What it sends says nothing to either server alone.

import { base64Decode, type Random } from '@myelin/base'
import { sealHpke } from '@myelin/crypto'
import { type AgentId, agentIdOf } from '@myelin/identity'
import { LearningError } from '../errors.ts'
import { uploadValuesMax } from '../limits.ts'
import type { Prio3Engine } from '../prio3/engines/program.ts'
import { nonceBytes } from '../prio3/prio3-sum-vec.ts'
import { withinRange } from '../secure-aggregation/quantise.ts'
import {
  isGenuine,
  levelMax,
  offerMessage,
  sealContext,
  sumsOf,
  type UploadTerms,
  uploadMessage,
} from './messages.ts'

/** What an upload needs of a worker. */
export interface UploadParts {
  readonly random: Random
  /** The only second server that the worker accepts. */
  readonly secondServer?: AgentId | undefined
  readonly gpu?: Prio3Engine | undefined
}

/** Prepares the one message that a worker sends in a round. */
export async function protectChange(
  change: Float32Array,
  offer: string,
  { random, secondServer, gpu }: UploadParts,
): Promise<Uint8Array> {
  const read = offerMessage.decode(base64Decode(offer) ?? new Uint8Array(0))
  if (!read.ok || read.value.values !== change.length || !(read.value.range > 0))
    throw refusal('its terms cannot be read')
  const { id, values, range, ...key } = read.value
  if (values > uploadValuesMax) throw refusal('its network is too large for two servers')
  const owner = agentIdOf(key.publicKey)
  if (!isGenuine(key, owner)) throw refusal('the second server has not signed its key')
  if (secondServer !== undefined && secondServer !== owner)
    throw refusal(`its second server is ${owner}, and not ${secondServer}`)
  const terms = { id, values, range }
  const sums = sumsOf(terms)
  const nonce = random.fill(new Uint8Array(nonceBytes))
  const levels = levelsOf(change, terms, random)
  const how = { nonce, random: random.fill(new Uint8Array(sums.randomBytes)) }
  const report = gpu === undefined ? sums.split(levels, how) : await sums.splitOn(gpu, levels, how)
  const { publicShare, inputShares } = report
  const context = { ...sealContext(terms, report), random }
  const sealedShare = sealHpke(key.key, inputShares[1]!, context)
  if (sealedShare === undefined) throw refusal('the key of the second server is not usable')
  return uploadMessage.encode({ nonce, publicShare, share: inputShares[0]!, sealedShare })
}

/** Rounds up or down by chance, so that errors cancel out in the sum. */
function levelsOf(change: Float32Array, { range }: UploadTerms, random: Random): number[] {
  const chances = new Uint32Array(random.fill(new Uint8Array(4 * change.length)).buffer)
  return Array.from(change, (value, at) => {
    const level = ((withinRange(value, range) / range + 1) / 2) * levelMax
    return Math.min(levelMax, Math.floor(level + chances[at]! / 2 ** 32))
  })
}

function refusal(reason: string): LearningError {
  return new LearningError(
    'LEARNING_TASK_INVALID',
    `this worker takes no part in the round: ${reason}`,
  )
}
