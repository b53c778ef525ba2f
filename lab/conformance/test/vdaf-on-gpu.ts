// Runs the vectors in the folder of its argument through the shader, and prints the outcomes.

import type { Prio3Engine } from '@myelin/learning'
import { openGpuDevice } from '../../../features/learning/src/prio3/engines/gpu-device.ts'
import { vdafOn } from '../src/vdaf.ts'

using device = await openGpuDevice()
let programs = 0
const run: Prio3Engine['run'] = (program) => {
  programs += 1
  return device.run(program)
}
const outcomes = await Array.fromAsync(vdafOn({ run }).run(process.argv[2] ?? ''))
console.log(JSON.stringify({ outcomes, programs }))
