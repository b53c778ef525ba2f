// Sets how far V8's heap may grow between two full garbage collections. Payloads are outside of the
// heap, but V8 counts them against a limit that depends on the heap's size. An agent of 15 MB that
// received a transfer therefore collected a hundred times per gigabyte, for some milliseconds each,
// and delayed urgent messages. Large heaps keep V8's own limit, which saves memory.
//
// V8 has a second limit for payloads alone, which starts a full collection after every 64 MiB even
// if a minor one frees them all. Without a memory limit, they count against the first one only.

import { constants, type PerformanceNodeEntry, PerformanceObserver } from 'node:perf_hooks'
import { getHeapStatistics, setFlagsFromString } from 'node:v8'

const mib = 1024 * 1024
/** From this heap size on, V8's own limit applies. */
const smallHeapBytesMax = 64 * mib
/** Size that a small heap and its payloads may reach before the next full collection. */
const roomBytes = 256 * mib
/** With a memory limit, garbage may take this part of what the process has left, but at least this much. */
const leftPart = 1 / 4
const roomBytesMin = 8 * mib
/** In another version of V8, the same flag has let payloads grow by gigabytes. */
const canJoinLimits = process.versions.v8.startsWith('14.6.')

/**
 * Lasts until disposed. If the process has a memory limit, pass it. The setting affects the whole
 * process, so only a program that mainly runs an agent should use it.
 */
export function keepHeapRoomy(memoryBytesMax = 0): Disposable {
  const growthBytes = memoryBytesMax === 0 ? roomBytes : roomWithin(memoryBytesMax)
  const setGrowth = (percent: number) => setFlagsFromString(`--heap-growing-percent=${percent}`)
  const joinLimits = (isOn: boolean) => {
    if (canJoinLimits && memoryBytesMax === 0)
      setFlagsFromString(`--${isOn ? '' : 'no-'}external-memory-accounted-in-global-limit`)
  }
  const review = () => {
    const { used_heap_size: usedBytes } = getHeapStatistics()
    setGrowth(usedBytes > smallHeapBytesMax ? 0 : Math.ceil((100 * growthBytes) / usedBytes))
  }
  const observer = new PerformanceObserver((list) => {
    if ((list.getEntries() as PerformanceNodeEntry[]).some(isFullCollection)) review()
  })
  observer.observe({ entryTypes: ['gc'] })
  joinLimits(true)
  review()
  return {
    [Symbol.dispose]: () => {
      observer.disconnect()
      joinLimits(false)
      setGrowth(0)
    },
  }
}

function roomWithin(memoryBytesMax: number): number {
  const leftBytes = memoryBytesMax - process.memoryUsage.rss()
  return Math.min(roomBytes, Math.max(roomBytesMin, leftBytes * leftPart))
}

function isFullCollection({ detail }: PerformanceNodeEntry): boolean {
  return (detail as { kind: number }).kind === constants.NODE_PERFORMANCE_GC_MAJOR
}
