// Chooses between a GPU and the processor. The first program of each size runs on both, and the GPU gets the later
// ones only if it gave the same bytes in clearly less time. Whatever goes wrong with it, the processor computes instead.

import { type Clock, describeError, MyelinError, withDeadline } from '@myelin/base'
import { is } from '@myelin/base/options'
import { equalConstantTime, wipe } from '@myelin/crypto'
import { checkOptions, LearningError } from '../../errors.ts'
import { gpuAnswerMsMax, gpuSizesMax, gpuTimeShareMax } from '../../limits.ts'
import { runOnCpu } from './cpu.ts'
import type { FieldProgram, GpuDevice, Prio3Engine } from './program.ts'

/** The first turn compiles, so the best of several counts. */
const turns = 3

/** What computes from now on, and why. */
export interface Prio3Choice {
  readonly engine: 'cpu' | 'gpu'
  readonly reason: string
}

/** Options of `Prio3Gpu`. */
export interface Prio3GpuOptions {
  /** Measures both, and ends the wait for a GPU that does not answer. */
  readonly clock: Clock
  /** Called after each measurement, and when the GPU is given up. */
  readonly onChoice?: (choice: Prio3Choice) => void
  /** Opens the device at the first use. The default needs the package `webgpu`. */
  readonly open?: () => Promise<GpuDevice>
}

/** An engine for `Prio3SumVec` that uses a GPU where that is measurably faster. Secret shares reach its memory. */
export class Prio3Gpu implements Prio3Engine, Disposable {
  readonly #options: Prio3GpuOptions
  /** Whether the GPU is faster, for each size of program. */
  readonly #verdicts = new Map<string, Promise<boolean>>()
  #device: Promise<GpuDevice> | undefined
  #isOff = false

  constructor(options: Prio3GpuOptions) {
    checkOptions('Prio3Gpu', options, {
      clock: is.object,
      onChoice: is.callback,
      open: is.callback,
    })
    this.#options = options
  }

  async run(program: FieldProgram): Promise<Uint8Array> {
    if (this.#isOff) return runOnCpu(program)
    try {
      this.#device ??= (this.#options.open ?? openDawn)()
      const device = await this.#inTime(this.#device)
      if (device.isSoftware) this.#giveUp(`the adapter ${device.name} is software, not a GPU`)
      else if (await this.#isFaster(device, program)) return await this.#inTime(device.run(program))
    } catch (error) {
      this.#giveUp(`the GPU cannot be used: ${reasonOf(error)}`)
    }
    return runOnCpu(program)
  }

  /** Releases the GPU. Programs that are in progress or come later run on the processor. */
  [Symbol.dispose](): void {
    this.#isOff = true
    this.#device?.then((device) => device[Symbol.dispose]()).catch(() => {})
    this.#device = undefined
  }

  async #isFaster(device: GpuDevice, program: FieldProgram): Promise<boolean> {
    const size = [program.field.bytes, program.memoryBytes, program.steps.length].join()
    // A coordinator chooses the sizes, so it must not cause measurements without end.
    if (!this.#isOff && !this.#verdicts.has(size) && this.#verdicts.size < gpuSizesMax)
      this.#verdicts.set(size, this.#measure(device, program))
    return (await this.#verdicts.get(size)) === true && !this.#isOff
  }

  async #measure(device: GpuDevice, program: FieldProgram): Promise<boolean> {
    const { clock, onChoice } = this.#options
    let [cpuMs, gpuMs] = [Number.POSITIVE_INFINITY, Number.POSITIVE_INFINITY]
    for (let turn = 0; turn < turns; turn += 1) {
      const startedMs = clock.monotonicMs()
      const found = await this.#inTime(device.run(program))
      const betweenMs = clock.monotonicMs()
      const expected = runOnCpu(program)
      gpuMs = Math.min(gpuMs, betweenMs - startedMs)
      cpuMs = Math.min(cpuMs, clock.monotonicMs() - betweenMs)
      const isSame = equalConstantTime(found, expected)
      wipe(found)
      wipe(expected)
      if (!isSame)
        throw new LearningError(
          'LEARNING_GPU_FAILED',
          `${device.name} computes other bytes than the CPU`,
        )
    }
    const isFaster = gpuMs < gpuTimeShareMax * cpuMs
    const reason = `${device.name} took ${gpuMs.toFixed(1)} ms and the CPU ${cpuMs.toFixed(1)} ms`
    if (!this.#isOff) onChoice?.({ engine: isFaster ? 'gpu' : 'cpu', reason })
    return isFaster
  }

  #inTime<Value>(work: Promise<Value>): Promise<Value> {
    const { clock } = this.#options
    return withDeadline(work, { clock, timeoutMs: gpuAnswerMsMax, what: 'its answer' })
  }

  #giveUp(reason: string): void {
    if (this.#isOff) return
    this[Symbol.dispose]()
    this.#options.onChoice?.({ engine: 'cpu', reason })
  }
}

function reasonOf(error: unknown): string {
  if (!(error instanceof MyelinError)) return describeError(error)
  return error.code === 'BASE_DEADLINE'
    ? `it has not answered within ${gpuAnswerMsMax / 1000} s`
    : error.message
}

async function openDawn(): Promise<GpuDevice> {
  return await (await import('./gpu-device.ts')).openGpuDevice()
}
