// The vectors of vdaf.ts through the shader, on any adapter of WebGPU. Unlike a worker, it never falls back to the CPU.

import { openGpuDevice } from '@myelin/learning/gpu-device'
import type { AsyncSuite } from './suite.ts'
import { vdafOn } from './vdaf.ts'

export const vdafGpu: AsyncSuite = {
  name: 'vdaf-gpu',
  describes: 'the sums of the suite vdaf, with their arithmetic on WebGPU',
  async *run(directory) {
    using device = await openGpuDevice()
    yield* vdafOn(device).run(directory)
  },
}
