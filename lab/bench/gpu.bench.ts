// Whether the GPU of this machine gains anything for Prio3: the whole calls on WebGPU, beside WebAssembly. It also
// measures an adapter in software, which trainings skip, and names it as such.

import { describeError } from '@myelin/base'
import { openGpuDevice } from '../../features/learning/src/prio3/engines/gpu-device.ts'
import { defineBench } from './harness.ts'
import { uploadContest } from './proofs/prio3.ts'

export const bench = defineBench({
  name: 'gpu',
  summary: 'The proofs of aggregation with two servers on WebGPU, beside the CPU.',
  layer: 'single functions in one process',
  open: async ({ isQuick, note }) => {
    const engine = await openGpuDevice().catch((error) => {
      note?.(`the rows show only the CPU: ${describeError(error)}`)
      return undefined
    })
    if (engine !== undefined)
      note?.(
        `WebGPU runs on ${engine.name}${engine.isSoftware ? ', which is software and says nothing about a GPU' : ''}`,
      )
    const ways = [...(engine === undefined ? [] : [{ name: 'WebGPU', engine }]), { name: 'CPU' }]
    const lengths = isQuick ? [500] : [10_000, 100_000]
    return {
      contests: lengths.map((length) => uploadContest({ length, isShort: true }, ways)),
      [Symbol.asyncDispose]: async () => engine?.[Symbol.dispose](),
    }
  },
})
