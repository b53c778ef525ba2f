// What a coordinator stores after each round, as one value: the SHA-256 of the rest, and the progress as MessagePack.

import { concatBytes, hexEncode, type Store } from '@myelin/base'
import { sha256 } from '@myelin/crypto'
import { checks, schemaType } from '@myelin/wire'
import { demand } from '../errors.ts'
import { weightsFromBytes, weightsToBytes } from '../federated.ts'
import type { FederatedSession } from '../sessions/federated-session.ts'
import { membersMax } from './limits.ts'

interface Saved {
  readonly strategy: string
  readonly rounds: number
  readonly hasConverged: boolean
  readonly weights: Uint8Array
  readonly velocity: Uint8Array
  readonly squares: Uint8Array
  readonly turns: Record<string, number>
}

const digestBytes = 32
const { bytes, count, flag, mapOf, text } = checks
const saved = schemaType<Saved>({
  name: 'session-progress',
  schema: {
    ...{ strategy: text(32), rounds: count, hasConverged: flag },
    ...{ weights: bytes(), velocity: bytes(), squares: bytes() },
    turns: mapOf(count, 16 * membersMax, 64),
  },
})

export async function saveProgress(store: Store, { session, progress }: FederatedSession) {
  const { strategy } = session.config
  // FedAvg remembers nothing that a later round reads.
  const kept = (values: Float64Array) => encodeDoubles(strategy === 'fedavg' ? [] : values)
  const body = saved.encode({
    ...{ strategy, rounds: progress.rounds, hasConverged: progress.hasConverged },
    ...{ weights: weightsToBytes(progress.weights), turns: Object.fromEntries(progress.turns) },
    ...{ velocity: kept(progress.velocity), squares: kept(progress.squares) },
  })
  await store.put(keyOf(session.sessionId), concatBytes(sha256(body), body))
}

/** Lets the session go on from what is stored. Throws rather than overwrite what it cannot use. */
export async function loadProgress(store: Store, session: FederatedSession): Promise<void> {
  const { sessionId, config } = session.session
  const file = await store.get(keyOf(sessionId))
  if (file === undefined) return
  const body = file.subarray(digestBytes)
  const isWhole = hexEncode(sha256(body)) === hexEncode(file.subarray(0, digestBytes))
  const read = isWhole ? saved.decode(body) : undefined
  const what = `the stored ${keyOf(sessionId)}`
  const mend = 'or choose another sessionId'
  demand(read?.ok === true, 'LEARNING_OPTION_INVALID', `${what} is damaged; restore it, ${mend}`)
  const { strategy, rounds, hasConverged, velocity, squares, turns } = read.value
  const weights = weightsFromBytes(read.value.weights, session.weights.length)
  demand(
    weights.ok && strategy === config.strategy,
    'LEARNING_OPTION_INVALID',
    `${what} has ${read.value.weights.length / 4} weights and the strategy ${strategy}; pass the same, ${mend}`,
  )
  session.resume({
    ...{ weights: weights.value, rounds, hasConverged, turns: new Map(Object.entries(turns)) },
    ...{ velocity: decodeDoubles(velocity), squares: decodeDoubles(squares) },
  })
}

function keyOf(sessionId: string): string {
  return `${sessionId}/progress`
}

function encodeDoubles(values: ArrayLike<number>): Uint8Array {
  const view = new DataView(new ArrayBuffer(8 * values.length))
  for (let at = 0; at < values.length; at += 1) view.setFloat64(8 * at, values[at]!, true)
  return new Uint8Array(view.buffer)
}

function decodeDoubles({ buffer, byteOffset, length }: Uint8Array): Float64Array {
  const view = new DataView(buffer, byteOffset, length)
  return new Float64Array(length >>> 3).map((_, at) => view.getFloat64(8 * at, true))
}
