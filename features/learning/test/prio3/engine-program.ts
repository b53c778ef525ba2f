// Computes an upload in the situation that its argument names, and prints what came of it. It never calls exit.

import { registerHooks } from 'node:module'
import { systemClock } from '@myelin/base/system'
import { keccakModule } from '@myelin/crypto/turbo-shake'
import { type Prio3Choice, Prio3Gpu, type Prio3GpuOptions } from '@myelin/learning'
import { fieldModule } from '../../src/prio3/engines/cpu.ts'
import { openGpuDevice } from '../../src/prio3/engines/gpu-device.ts'
import { FieldProgram, type GpuDevice } from '../../src/prio3/engines/program.ts'
import { field64, field128 } from '../../src/prio3/prime-field.ts'
import { edgeCases, uploadDigest } from './samples.ts'

async function chosen(options: Partial<Prio3GpuOptions> = {}) {
  const choices: Prio3Choice[] = []
  using gpu = new Prio3Gpu({
    clock: systemClock,
    onChoice: (choice) => choices.push(choice),
    ...options,
  })
  return { digest: await uploadDigest(gpu), choices }
}

/** Passes the software off as a GPU, and destroys its device during the second program. */
async function doomed(): Promise<GpuDevice> {
  const device = await openGpuDevice()
  const destroy = () => device[Symbol.dispose]()
  let runs = 0
  const run = (program: FieldProgram) => {
    runs += 1
    if (runs === 2) setImmediate(destroy)
    return device.run(program)
  }
  return { name: device.name, isSoftware: false, run, [Symbol.dispose]: destroy }
}

const situations: Readonly<Record<string, () => Promise<unknown>>> = {
  bare: async () => {
    // Node.js needs it to read TypeScript, so it goes only after the imports.
    Reflect.deleteProperty(globalThis, 'WebAssembly')
    return {
      digest: await uploadDigest(),
      hasWasm: (fieldModule(field64) ?? keccakModule()) !== undefined,
    }
  },
  chosen,
  lost: () => chosen({ open: doomed }),
  uninstalled: () => {
    // Node.js then looks for the package from a folder that has none.
    registerHooks({
      resolve: (name, context, next) =>
        next(name, name === 'webgpu' ? { ...context, parentURL: 'file:///none.js' } : context),
    })
    return chosen()
  },
  shader: async () => {
    using device = await openGpuDevice()
    const edges = [field64, field128].map(async (field) => {
      const { program, expected } = edgeCases(field)
      return Buffer.from(await device.run(program)).equals(expected)
    })
    const areEdgesRight = await Promise.all(edges)
    const digests = [await uploadDigest(device, 10_000), await uploadDigest(device, 10_000, false)]
    // More cells than the workgroups of one axis hold.
    const long = new FieldProgram(field64, 5_000_000)
    long.copy([5_000_000], [0, 1], [long.put(new Uint8Array(8).fill(1))])
    const isLongRight = Buffer.alloc(long.outputBytes, 1).equals(await device.run(long))
    const huge = new FieldProgram(field64, 1)
    huge.copy([1], [0], [huge.reserve(2 ** 36)])
    const refusal = await device.run(huge).then(
      () => 'none',
      ({ code }) => code,
    )
    return { areEdgesRight, digests, isLongRight, refusal }
  },
}

console.log(JSON.stringify(await situations[process.argv[2] ?? '']?.()))
