// The mean as the coordinator of an own model makes it: it reads the files of the updates piece by piece, and writes
// and hashes the file of the result.

import { SeededRandom } from '@myelin/learning'
import { modelArithmetic } from '../../../features/learning/src/own-model/model-arithmetic.ts'
import { encodeSafetensors } from '../../../features/learning/src/tensors/safetensors.ts'
import type { Contender } from '../harness.ts'
import { Stopwatch } from './stopwatch.ts'

export function meanOfFiles(values: number, updates: number, means: number): Contender {
  const random = new SeededRandom(1)
  const file = (): Uint8Array => {
    const { buffer } = Float32Array.from({ length: values }, () => random.unit() - 0.5)
    const tensor = { type: 'F32', shape: [values], data: new Uint8Array(buffer) } as const
    return encodeSafetensors({ weights: tensor })
  }
  const arithmetic = modelArithmetic({ file: file(), plan: {} })
  const files = Array.from({ length: updates }, (_, at) => ({ update: file(), examples: 100 + at }))
  const mean = () => arithmetic.combine({ updates: files, base: '' })
  const sample = async (): Promise<readonly number[]> => {
    const time = new Stopwatch()
    for (let done = 0; done < means; done += 1) time.run(mean)
    return [(4 * values * updates * means) / time.ms / 1e6]
  }
  return { name: 'myelin', sample }
}
