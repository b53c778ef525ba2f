// What a coordinator stores after each round, as one value:
//
//   SHA-256 of the rest(32) · version(1) · rounds(u53) · converged(1) · strategy · weights (f32 LE)
//   · velocity · squares (each a count(u32) and f64s) · {agent id · turns(u53)} to the end
//
// Strategy, weights and agent ids begin with their length (u32).

import {
  ByteReader,
  ByteWriter,
  concatBytes,
  hexEncode,
  type Store,
  utf8Encode,
} from '@myelin/base'
import { sha256 } from '@myelin/crypto'
import { demand } from '../errors.ts'
import { weightsFromBytes, weightsToBytes } from '../federated.ts'
import type { FederatedSession } from '../sessions/federated-session.ts'

const version = 1
const digestBytes = 32

export async function saveProgress(
  store: Store,
  { session, progress }: FederatedSession,
): Promise<void> {
  const { strategy } = session.config
  const writer = new ByteWriter().u8(version).u53(progress.rounds).u8(Number(progress.hasConverged))
  const put = (bytes: Uint8Array) => writer.u32(bytes.length).put(bytes)
  put(utf8Encode(strategy))
  put(weightsToBytes(progress.weights))
  // FedAvg remembers nothing that a later round reads.
  for (const values of strategy === 'fedavg' ? [[], []] : [progress.velocity, progress.squares]) {
    writer.u32(values.length)
    for (const value of values) writer.f64(value)
  }
  for (const [id, turns] of progress.turns) put(utf8Encode(id)).u53(turns)
  const body = writer.view()
  await store.put(keyOf(session.sessionId), concatBytes(sha256(body), body))
}

/** Lets the session go on from what is stored. Throws rather than overwrite what it cannot use. */
export async function loadProgress(store: Store, session: FederatedSession): Promise<void> {
  const { sessionId, config } = session.session
  const file = await store.get(keyOf(sessionId))
  if (file === undefined) return
  const body = file.subarray(digestBytes)
  const reader = new ByteReader(body)
  const isWhole = hexEncode(sha256(body)) === hexEncode(file.subarray(0, digestBytes))
  const what = `the stored ${keyOf(sessionId)}`
  const mend = 'or choose another sessionId'
  demand(
    isWhole && reader.u8() === version,
    'LEARNING_OPTION_INVALID',
    `${what} is damaged or from a later version; restore it, ${mend}`,
  )
  const text = () => new TextDecoder().decode(reader.take(reader.u32()))
  const doubles = () => new Float64Array(reader.u32()).map(() => reader.f64())
  const [rounds, hasConverged, strategy] = [reader.u53(), reader.u8() === 1, text()]
  const bytes = reader.take(reader.u32())
  const weights = weightsFromBytes(bytes, session.weights.length)
  demand(
    weights.ok && strategy === config.strategy,
    'LEARNING_OPTION_INVALID',
    `${what} has ${bytes.length / 4} weights and the strategy ${strategy}; pass the same, ${mend}`,
  )
  const [velocity, squares] = [doubles(), doubles()]
  const turns = new Map<string, number>()
  while (reader.isValid && !reader.isComplete) turns.set(text(), reader.u53())
  session.resume({ weights: weights.value, rounds, hasConverged, velocity, squares, turns })
}

function keyOf(sessionId: string): string {
  return `${sessionId}/progress`
}
