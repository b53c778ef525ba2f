// The mean as the coordinator of an own model makes it: it decodes each update as it comes, and encodes the result.

import assert from 'node:assert/strict'
import { SeededRandom } from '@myelin/learning'
import { ModelAverage } from '../../../features/learning/src/own-model/model-average.ts'
import {
  decodeSafetensors,
  encodeSafetensors,
} from '../../../features/learning/src/tensors/safetensors.ts'
import type { Contender } from '../harness.ts'
import { Stopwatch } from './stopwatch.ts'

export function meanOfFiles(values: number, updates: number, means: number): Contender {
  const random = new SeededRandom(1)
  const file = (): Uint8Array => {
    const { buffer } = Float32Array.from({ length: values }, () => random.unit() - 0.5)
    const tensor = { type: 'F32', shape: [values], data: new Uint8Array(buffer) } as const
    return encodeSafetensors({ weights: tensor })
  }
  const tensorsOf = (bytes: Uint8Array) => {
    const read = decodeSafetensors(bytes)
    assert.ok(read.ok)
    return read.value
  }
  const model = tensorsOf(file())
  const files = Array.from({ length: updates }, file)
  const mean = (): Uint8Array => {
    const average = new ModelAverage(model, undefined)
    for (const [at, bytes] of files.entries()) average.add(tensorsOf(bytes), 100 + at)
    return encodeSafetensors(Object.fromEntries(average.finish(undefined)))
  }
  const sample = async (): Promise<readonly number[]> => {
    const time = new Stopwatch()
    for (let done = 0; done < means; done += 1) time.run(mean)
    return [(4 * values * updates * means) / time.ms / 1e6]
  }
  return { name: 'myelin', sample }
}
