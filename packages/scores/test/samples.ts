// A small model with its table, and a thread that computes no proofs.

import { readFileSync } from 'node:fs'
import { type TableModel, tableOfRows } from '@myelin/learning/tables'
import type { VerifiedProof } from '../src/calls.ts'
import type { ScoreWorker } from '../src/proving/worker.ts'
import { rightOf, witnessOf } from '../src/statement.ts'

/** A true proof of the circuit, about a model and samples that no test has. */
export const otherProof: VerifiedProof = JSON.parse(
  readFileSync(new URL('./fixtures/other-proof.json', import.meta.url), 'utf8'),
)

/** Says `high` for a level above 10, and `low` for one below. */
export function levelModel(slope = 1): TableModel {
  return {
    schema: {
      inputs: [{ kind: 'number', name: 'level', mean: 10, scale: 2, hasGaps: false }],
      target: { kind: 'classes', name: 'state', classes: ['low', 'high'] },
    },
    network: { shape: [1, 2], weights: Float32Array.of(-slope, slope, 0, 0) },
  }
}

/** The model is right on all rows but the first `wrong`. */
export function levelTable(count: number, wrong = 0) {
  const rows = Array.from({ length: count }, (_, at) => {
    const isHigh = at % 2 === 0
    return { level: isHigh ? 12 : 7, state: isHigh === at >= wrong ? 'high' : 'low' }
  })
  return tableOfRows('levels', rows)
}

interface Order {
  readonly salt: string
  readonly weights: number[]
  readonly words: number[]
}

/** Counts honestly, believes every proof, and notes its tasks. `beforeProof` may wait or throw. */
export function standIn(tasks: string[], beforeProof: () => unknown = () => {}): ScoreWorker {
  async function run(task: string, order: Order) {
    tasks.push(task)
    if (task === 'hashModel') return order.salt
    if (task !== 'prove') return otherProof
    await beforeProof()
    return { right: rightOf(witnessOf(order.weights, order.words)), proof: otherProof.proof }
  }
  return { run: run as ScoreWorker['run'], [Symbol.asyncDispose]: async () => {} }
}
