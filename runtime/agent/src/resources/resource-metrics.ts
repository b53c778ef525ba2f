// The metrics of what an agent uses. They are measured on request.

import type { Metrics } from '@myelin/base'
import type { Shedding } from '@myelin/fabric'
import type { Bandwidth, RecordBuffers } from '@myelin/session'
import type { ProcessUsage } from './process-meter.ts'

export interface MeteredResources {
  readonly metrics: Metrics
  readonly shedding: Shedding
  readonly buffers: Pick<RecordBuffers, 'keptBytes'>
  readonly bandwidth: Bandwidth | undefined
  readonly limitBytes: number
  usage(): ProcessUsage
}

const levels = { none: 0, moderate: 1, severe: 2 } as const

export function readResources(parts: MeteredResources): void {
  const { metrics, shedding, buffers, bandwidth, limitBytes, usage } = parts
  metrics.read(
    'gauge',
    {
      name: 'myelin_memory_bytes',
      help: 'Memory of the process: all of it, JavaScript objects, buffers, and record buffers kept for reuse.',
      unit: 'bytes',
      labels: ['kind'],
    },
    () => {
      const { residentBytes, heapBytes, externalBytes } = usage()
      return [
        [['resident'], residentBytes],
        [['heap'], heapBytes],
        [['external'], externalBytes],
        [['pool'], buffers.keptBytes],
      ]
    },
  )
  metrics.read(
    'gauge',
    {
      name: 'myelin_memory_limit_bytes',
      help: 'The setting limits.memoryBytesMax; 0 if there is no limit.',
      unit: 'bytes',
    },
    () => [[[], limitBytes]],
  )
  metrics.read(
    'gauge',
    {
      name: 'myelin_memory_pressure',
      help: 'How short of memory the agent is: 0 not at all, 1 moderately, 2 severely.',
    },
    () => [[[], levels[shedding.pressure]]],
  )
  metrics.read(
    'counter',
    {
      name: 'myelin_processor_seconds',
      help: 'Processor time of the process, and the time in which its event loop was busy.',
      unit: 'seconds',
      labels: ['kind'],
    },
    () => {
      const { processorSeconds, busySeconds } = usage()
      return [
        [['process'], processorSeconds],
        [['loop'], busySeconds],
      ]
    },
  )
  metrics.read(
    'counter',
    {
      name: 'myelin_shed',
      help: 'Messages and sessions that were refused because memory was short.',
      labels: ['kind'],
    },
    () => Object.entries(shedding.counts).map(([kind, count]) => [[kind], count]),
  )
  if (bandwidth === undefined) return
  metrics.read(
    'counter',
    {
      name: 'myelin_sent_bytes',
      help: 'Bytes of messages and streams by priority, if the bandwidth is limited.',
      unit: 'bytes',
      labels: ['priority'],
    },
    () => Object.entries(bandwidth.sentBytes).map(([priority, bytes]) => [[priority], bytes]),
  )
}
