// What an agent says about the memory and the processor time of its process.

import type { MemoryPressure } from '@myelin/fabric'
import type { ProcessUsage } from './process-meter.ts'

/**
 * The memory and processor time of the process, and what happens when memory is short
 * (docs/operations/resource-limits.md).
 *
 * @see docs/operations/resource-limits.md
 */
export interface AgentResources {
  /** How short of memory the agent is. Always `none` without the setting `limits.memoryBytesMax`. */
  readonly pressure: MemoryPressure
  /** Measures the memory and processor time of the process. */
  usage(): ProcessUsage
  /** Calls a listener when memory becomes short, and when it is not short any more. */
  watch(listener: (event: PressureEvent) => void): Disposable
}

/**
 * Memory has become short, or is not short any more.
 *
 * @see docs/operations/resource-limits.md
 */
export interface PressureEvent {
  /** How short of memory the agent is now. */
  readonly pressure: MemoryPressure
  /** How short it was before. */
  readonly before: MemoryPressure
  /** The memory of the process, in bytes. */
  readonly residentBytes: number
  /** The setting `limits.memoryBytesMax`. */
  readonly limitBytes: number
}
