// Runs programs on WebGPU, by the optional package webgpu (Dawn). Its buffers are cleared after each program; what the
// driver has copied on the way cannot be reached.

import { importOptional } from '@myelin/base/optional'
import { LearningError } from '../../errors.ts'
import type { PrimeField } from '../prime-field.ts'
import { fieldShader, workgroupCells } from './field-shader.ts'
import { kernelNames } from './kernels.ts'
import type { FieldProgram, GpuDevice, Step } from './program.ts'

// The values of WebGPU's flags, which Node.js has no globals for.
const usage = { mapRead: 1, copySource: 4, copyTarget: 8, uniform: 64, storage: 128 } as const
const computeStage = 4
const mapToRead = 1
/** Every device accepts uniforms at multiples of this, and so many workgroups along an axis. */
const stepBytes = 256
const workgroupsMax = 65_535

/** Dawn frees its instance with this object, even under a device that is in use. It keeps no process alive. */
let gpu: GPU | undefined

/** Opens the fastest adapter, even if it is software. Throws if there is none. */
export async function openGpuDevice(): Promise<GpuDevice> {
  const { create } = await importOptional('gpu', importWebGpu)
  gpu ??= create([])
  const adapter = await gpu.requestAdapter({ powerPreference: 'high-performance' })
  if (adapter === null) throw failure('WebGPU finds no adapter; check the driver of the GPU')
  const { maxBufferSize, maxStorageBufferBindingSize } = adapter.limits
  const requiredLimits = { maxBufferSize, maxStorageBufferBindingSize }
  return new DawnDevice(adapter.info, await adapter.requestDevice({ requiredLimits }))
}

class DawnDevice implements GpuDevice {
  readonly name: string
  readonly isSoftware: boolean
  readonly #device: GPUDevice
  readonly #layout: GPUBindGroupLayout
  readonly #pipelines = new Map<PrimeField, Promise<GPUComputePipeline[]>>()

  constructor(info: GPUAdapterInfo, device: GPUDevice) {
    this.name = info.device || info.description
    this.isSoftware = info.isFallbackAdapter
    this.#device = device
    const buffers = [{ type: 'storage' }, { type: 'uniform', hasDynamicOffset: true }] as const
    const entries = buffers.map((buffer, binding) => ({
      binding,
      visibility: computeStage,
      buffer,
    }))
    this.#layout = device.createBindGroupLayout({ entries })
  }

  async run(program: FieldProgram): Promise<Uint8Array> {
    const device = this.#device
    const pipelines = await this.#pipelinesOf(program.field)
    // WebGPU throws for no mistake and no lack of memory, and the output would be zeros.
    const filters = ['validation', 'out-of-memory', 'internal'] as const
    for (const filter of filters) device.pushErrorScope(filter)
    const output = device.createBuffer({
      size: program.outputBytes,
      usage: usage.mapRead | usage.copyTarget,
    })
    try {
      this.#submit(program, pipelines, output)
      const errors = await Promise.all(filters.map(() => device.popErrorScope()))
      for (const error of errors) if (error !== null) throw failure(error.message.split('\n')[0]!)
      await output.mapAsync(mapToRead).catch((cause) => {
        throw failure('its device is lost', cause)
      })
      const bytes = new Uint8Array(output.getMappedRange()).slice()
      output.unmap()
      const encoder = device.createCommandEncoder()
      encoder.clearBuffer(output)
      device.queue.submit([encoder.finish()])
      return bytes
    } finally {
      output.destroy()
    }
  }

  [Symbol.dispose](): void {
    this.#device.destroy()
  }

  #pipelinesOf(field: PrimeField): Promise<GPUComputePipeline[]> {
    const known = this.#pipelines.get(field)
    if (known !== undefined) return known
    const device = this.#device
    const module = device.createShaderModule({ code: fieldShader(field) })
    const layout = device.createPipelineLayout({ bindGroupLayouts: [this.#layout] })
    const made = Promise.all(
      kernelNames.map((name) =>
        device.createComputePipelineAsync({
          layout,
          compute: { module, entryPoint: `run_${name}` },
        }),
      ),
    )
    this.#pipelines.set(field, made)
    return made
  }

  #submit(
    program: FieldProgram,
    pipelines: readonly GPUComputePipeline[],
    output: GPUBuffer,
  ): void {
    const device = this.#device
    const memory = device.createBuffer({
      size: program.memoryBytes,
      usage: usage.storage | usage.copySource | usage.copyTarget,
    })
    const words = new Int32Array((program.steps.length * stepBytes) / 4)
    const steps = device.createBuffer({
      size: words.byteLength,
      usage: usage.uniform | usage.copyTarget,
    })
    const resources = [{ buffer: memory }, { buffer: steps, size: stepBytes }]
    const entries = resources.map((resource, binding) => ({ binding, resource }))
    const group = device.createBindGroup({ layout: this.#layout, entries })
    const encoder = device.createCommandEncoder()
    const pass = encoder.beginComputePass()
    for (const [index, step] of program.steps.entries()) {
      const grid = gridOf(step)
      for (const [at, part] of [grid, ...step.operands].entries())
        words.set(
          part.map((word = 0) => word),
          (index * stepBytes) / 4 + 4 * at,
        )
      const workgroups = Math.ceil((grid[0] * grid[1] * grid[2]) / workgroupCells)
      const rows = Math.ceil(workgroups / workgroupsMax)
      pass.setPipeline(pipelines[kernelNames.indexOf(step.kernel)]!)
      pass.setBindGroup(0, group, [index * stepBytes])
      pass.dispatchWorkgroups(Math.ceil(workgroups / rows), rows)
    }
    pass.end()
    encoder.copyBufferToBuffer(memory, 0, output, 0, program.outputBytes)
    encoder.clearBuffer(memory)
    device.queue.writeBuffer(steps, 0, words)
    for (const { at, bytes } of program.inputs)
      device.queue.writeBuffer(memory, at * program.field.bytes, bytes as Uint8Array<ArrayBuffer>)
    device.queue.submit([encoder.finish()])
    // They are freed when the work that was submitted is done.
    memory.destroy()
    steps.destroy()
  }
}

/** The terms of one sum are added in turn, and everything else runs side by side. */
function gridOf({ kernel, grid: [x, y = 1, z = 1] }: Step): [number, number, number, number] {
  return kernel === 'dot' ? [1, y, z, x] : [x, y, z, 1]
}

function failure(message: string, cause?: unknown): LearningError {
  return new LearningError('LEARNING_GPU_FAILED', message, { cause })
}

/** It loads an add-on from its own folder, so the parameter hides it from bundlers. */
function importWebGpu(specifier = 'webgpu'): Promise<typeof import('webgpu')> {
  return import(/* webpackIgnore: true */ /* @vite-ignore */ specifier)
}
