// Decides from the memory in use how short it is. A level ends well below the point at which it has
// begun, so that a value between the two does not change it back and forth. Pure.

import type { MemoryPressure } from '@myelin/fabric'

/** Where each level begins and ends, as parts of the room that an agent has above its idle state. */
export const pressureBounds = {
  moderate: { begins: 0.8, ends: 0.7 },
  severe: { begins: 0.95, ends: 0.85 },
} as const

/** The memory of a process, in bytes. */
export interface MemoryRoom {
  readonly usedBytes: number
  /** What the process needs when it does nothing. */
  readonly idleBytes: number
  readonly limitBytes: number
}

/** The part of the room that is used. It is 1 if the limit leaves no room. */
export function usedPart({ usedBytes, idleBytes, limitBytes }: MemoryRoom): number {
  return limitBytes > idleBytes ? (usedBytes - idleBytes) / (limitBytes - idleBytes) : 1
}

/** `part` is the part of the room that is used, and `before` the present level. */
export function pressureOf(part: number, before: MemoryPressure): MemoryPressure {
  const { moderate, severe } = pressureBounds
  if (part >= (before === 'severe' ? severe.ends : severe.begins)) return 'severe'
  return part >= (before === 'none' ? moderate.begins : moderate.ends) ? 'moderate' : 'none'
}
