// Saves what a coordinator must remember between rounds, so that it can stop at any moment and go
// on later: the weights, the round, and the results of the earlier rounds. They are one value,
// which is written whole after each round.
//
//   version(1) · plan digest(32) · rounds done(u32) · {accuracy(f64) · bytes(u64) · messages(u64)} per round
//   · weights (f32 LE) to the end

import { createHash } from 'node:crypto'
import { ByteReader, ByteWriter, equalBytes, type Store } from '@myelin/base'
import { weightsFromBytes, weightsToBytes } from '../federated.ts'
import { taskRoundMax } from '../limits.ts'
import type { RoundResult } from '../rounds/events.ts'
import type { SwarmPlan } from './plan.ts'

/** The state of a training after a round. */
export interface Checkpoint {
  /** The weights of the global network. */
  readonly weights: Float32Array
  /** The results of the rounds so far. */
  readonly rounds: readonly RoundResult[]
}

const version = 1
/** Where the checkpoint lies in a store. */
export const checkpointPath = 'swarm.checkpoint'

/** Saves a checkpoint of a plan, in place of the last one. */
export async function saveCheckpoint(
  store: Store,
  plan: SwarmPlan,
  checkpoint: Checkpoint,
): Promise<void> {
  const writer = new ByteWriter(1024)
    .u8(version)
    .put(planDigest(plan))
    .u32(checkpoint.rounds.length)
  for (const { accuracy, bytes, messages } of checkpoint.rounds)
    writer.f64(accuracy).u53(bytes).u53(messages)
  writer.put(weightsToBytes(checkpoint.weights))
  await store.put(checkpointPath, writer.view())
}

/**
 * Loads the checkpoint of a plan. Resolves to undefined if there is none, or if it is damaged or
 * belongs to another plan; the training then starts anew.
 */
export async function loadCheckpoint(
  store: Store,
  plan: SwarmPlan,
  parameters: number,
): Promise<Checkpoint | undefined> {
  const bytes = await store.get(checkpointPath)
  if (bytes === undefined) return undefined
  const reader = new ByteReader(bytes)
  const isOurs = reader.u8() === version && equalBytes(reader.take(32), planDigest(plan))
  const count = reader.u32()
  if (!isOurs || count > taskRoundMax) return undefined
  const rounds: RoundResult[] = []
  for (let round = 1; round <= count && reader.isValid; round += 1) {
    rounds.push({ round, accuracy: reader.f64(), bytes: reader.u53(), messages: reader.u53() })
  }
  const areShares = rounds.every(({ accuracy }) => accuracy >= 0 && accuracy <= 1)
  const weights = weightsFromBytes(reader.rest(), parameters)
  const isWhole = reader.isValid && areShares
  return isWhole && weights.ok ? { weights: weights.value, rounds } : undefined
}

/** Tells one training from another. */
export function planDigest(plan: SwarmPlan): Uint8Array {
  return createHash('sha256').update(JSON.stringify(plan)).digest()
}
