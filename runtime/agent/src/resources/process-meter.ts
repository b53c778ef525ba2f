// Measures the memory and the processor time of this process, and gives unused memory back to the
// system. Without that, memory that was needed once counts for ever: V8 collects garbage only when
// its heap has grown, and the allocator of glibc keeps what is freed.

import { performance } from 'node:perf_hooks'
import { garbageCollector, loadNodeFfi } from '@myelin/base/system'

/**
 * What the process of an agent uses.
 *
 * @see docs/operations/resource-limits.md
 */
export interface ProcessUsage {
  /** The memory that the process has from the system, in bytes. */
  readonly residentBytes: number
  /** The part of it that JavaScript objects take. */
  readonly heapBytes: number
  /** The part of it that buffers outside of the heap take, such as payloads. */
  readonly externalBytes: number
  /** The processor time of the process since its start, in seconds. */
  readonly processorSeconds: number
  /** How long the event loop has been busy since the start, in seconds. */
  readonly busySeconds: number
}

export interface ProcessMeter {
  usage(): ProcessUsage
  /**
   * Finds the garbage, which is then freed in the background. This stops the process for about 50
   * ms.
   */
  collect(): void
  /** Returns memory that was freed to the system. */
  trim(): void
}

export const processMeter: ProcessMeter = {
  usage: () => {
    const { rss, heapUsed, external } = process.memoryUsage()
    const { user, system } = process.cpuUsage()
    return {
      residentBytes: rss,
      heapBytes: heapUsed,
      externalBytes: external,
      processorSeconds: (user + system) / 1e6,
      busySeconds: performance.eventLoopUtilization().active / 1000,
    }
  },
  collect: () => {
    collecting ??= collector()
    collecting()
  },
  trim: () => {
    trimming ??= allocatorTrim()
    trimming()
  },
}

let collecting: (() => void) | undefined
let trimming: (() => void) | undefined

function collector(): () => void {
  return () => garbageCollector()?.({ type: 'major', execution: 'sync' })
}

/** Other libraries than glibc return large blocks by themselves. */
function allocatorTrim(): () => void {
  try {
    const definitions = { malloc_trim: { arguments: ['uint64'], return: 'i32' } } as const
    const library = loadNodeFfi()?.dlopen(null, definitions)
    return () => void library?.functions.malloc_trim(0n)
  } catch {
    return () => {}
  }
}
