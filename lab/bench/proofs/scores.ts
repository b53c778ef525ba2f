// One proof about a hidden model, through the owner and its thread, beside o1js in the main thread with the same circuit. The turn
// that warms up compiles it.

import assert from 'node:assert/strict'
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { silentLogger } from '@myelin/base'
import { memoryStore, systemRandom as random } from '@myelin/base/system'
import { levelModel, levelTable } from '@myelin/fixtures/learning/score-samples'
import { challenge } from '../../../features/scores/src/challenge.ts'
import { Owner } from '../../../features/scores/src/owner.ts'
import { circuitOf } from '../../../features/scores/src/proving/circuit.ts'
import { keyCache } from '../../../features/scores/src/proving/key-cache.ts'
import { scoreWorker } from '../../../features/scores/src/proving/worker.ts'
import { quantiseModel } from '../../../features/scores/src/quantise.ts'
import { rightOf, witnessOf, wordsOf } from '../../../features/scores/src/statement.ts'
import type { BenchOptions, Contender, Contest } from '../harness.ts'

const title = 'Proof of a score, 100 samples'
const peer = 'o1js'

export async function scoreContests(
  { isQuick, note }: BenchOptions,
  open: AsyncDisposableStack,
): Promise<Contest[]> {
  if (isQuick) {
    note?.('a proof of a score takes minutes, so a quick run leaves it out')
    return []
  }
  const cache = open.use(mkdtempDisposableSync(join(tmpdir(), 'myelin-score-bench-'))).path
  const goals = [{ peer, atMost: 1.2 }]
  const metrics = [
    { metric: `${title}: prove`, unit: 'ms', goals },
    { metric: `${title}: verify`, unit: 'ms', goals },
    { metric: `${title}: answer`, unit: 'B' },
  ]
  return [{ title, metrics, contenders: [await ours(cache, open), direct(cache)], roundsMax: 3 }]
}

async function ours(cache: string, open: AsyncDisposableStack): Promise<Contender> {
  const place = { store: memoryStore(), passphrase: undefined, random, cache }
  const owner = open.use(
    await Owner.open({ ...place, logger: silentLogger, newWorker: scoreWorker }),
  )
  const worker = open.use(scoreWorker())
  const sample = async () => {
    await owner.commit(levelModel(), false)
    await owner.allow('verifier', 1)
    let [askedMs, answeredMs, bytes] = [0, 0, 0]
    const ask = async (call: Uint8Array) => {
      askedMs = performance.now()
      const answer = await owner.answer('verifier', call, new AbortController().signal)
      answeredMs = performance.now()
      bytes = answer.length
      return answer
    }
    const { right } = await challenge({ ask, worker, random }, levelTable(100), {
      atLeast: 0.9,
      target: 'state',
    })
    assert.equal(right, 100)
    return [answeredMs - askedMs, performance.now() - answeredMs, bytes]
  }
  return { name: 'myelin', sample }
}

function direct(cache: string): Contender {
  let key: string | undefined
  let made: ReturnType<typeof circuitOf> | undefined
  const sample = async () => {
    const o1 = await import('o1js')
    if (made === undefined) o1.setBackend('native')
    made ??= circuitOf(o1)
    key ??= (await made.program.compile({ cache: keyCache(cache) })).verificationKey.data
    const words = wordsOf(Array(100).fill({ inputs: [32], label: 1 }))
    const plain = witnessOf(quantiseModel(levelModel()), words)
    const [witness, salt] = [made.fieldsOf(plain), o1.Field.random()]
    const [model, samples] = [made.commit(witness.weights, salt), made.hashSamples(witness.words)]
    const startedMs = performance.now()
    const claim = { model, samples, right: o1.Field(rightOf(plain)) }
    const json = (await made.program.score(claim, salt, witness)).proof.toJSON()
    const provedMs = performance.now()
    assert.ok(await o1.verify(json, key))
    return [provedMs - startedMs, performance.now() - provedMs, json.proof.length]
  }
  return { name: peer, sample }
}
