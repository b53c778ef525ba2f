// Keeps the process of an agent within its memory limit. While memory is short, the agent sheds
// load: it keeps fewer buffers, ends idle sessions, and refuses what can wait. Before that, it
// frees what nothing uses, so that garbage alone never has such consequences.

import { type Clock, choreClock, type Logger, type Metrics, type Timer } from '@myelin/base'
import type { MemoryPressure, Shedding } from '@myelin/fabric'
import type { Bandwidth, RecordBuffers } from '@myelin/session'
import type { AgentResources, PressureEvent } from './agent-resources.ts'
import { pressureBounds, pressureOf, usedPart } from './pressure.ts'
import { type ProcessMeter, type ProcessUsage, processMeter } from './process-meter.ts'
import { readResources } from './resource-metrics.ts'

export interface MemoryKeeperParts {
  readonly shedding: Shedding
  readonly buffers: Pick<RecordBuffers, 'keptBytes' | 'tighten'>
  readonly bandwidth: Bandwidth | undefined
  /** 0 if there is no limit. */
  readonly limitBytes: number
  readonly clock: Clock
  readonly logger: Logger
  readonly metrics: Metrics
  readonly meter?: ProcessMeter
}

/** How often the memory is measured, and how often while it changes. */
const checkMs = 1_000
const checkSoonMs = 100
/** How long garbage that was found takes to be freed in the background. */
const freeingMs = 250
/** A change of this part of the limit between two checks is followed closely. */
const changePart = 0.01
/** The part of the time that may go into collecting garbage for this, also above the limit. */
const collectPart = 0.05
const collectPartOver = 0.25
/** Record buffers that are kept while memory is short. */
const buffersKeptShort = 8

export class MemoryKeeper implements AgentResources, Disposable {
  readonly #parts: MemoryKeeperParts
  readonly #meter: ProcessMeter
  readonly #listeners = new Set<(event: PressureEvent) => void>()
  #timer: Timer | undefined
  #lastBytes = 0
  /** The least memory that the process had since the agent has started. */
  #idleBytes: number | undefined
  /** Whether garbage was collected at the last check. */
  #isCollected = false
  /** When garbage was collected last, and how long that took. */
  #collected = { endMs: Number.NEGATIVE_INFINITY, tookMs: 0 }

  constructor(parts: MemoryKeeperParts) {
    this.#parts = parts
    this.#meter = parts.meter ?? processMeter
    readResources({ ...parts, usage: () => this.usage() })
    if (parts.limitBytes > 0) this.#checkLater(checkMs)
  }

  get pressure(): MemoryPressure {
    return this.#parts.shedding.pressure
  }

  usage(): ProcessUsage {
    return this.#meter.usage()
  }

  watch(listener: (event: PressureEvent) => void): Disposable {
    this.#listeners.add(listener)
    return { [Symbol.dispose]: () => void this.#listeners.delete(listener) }
  }

  [Symbol.dispose](): void {
    this.#timer?.cancel()
    this.#timer = undefined
  }

  #checkLater(delayMs: number): void {
    this.#timer = choreClock(this.#parts.clock).setTimer(delayMs, () => this.#check())
  }

  #check(): void {
    const { limitBytes, shedding } = this.#parts
    const before = shedding.pressure
    const { residentBytes, isCertain } = this.#measure()
    const pressure = isCertain ? pressureOf(this.#partOf(residentBytes), before) : before
    if (pressure !== 'none' || before !== 'none') this.#relieve(pressure)
    const isChanging = Math.abs(residentBytes - this.#lastBytes) > changePart * limitBytes
    this.#lastBytes = residentBytes
    // A listener may close the agent, which cancels the timer.
    this.#checkLater(this.#isCollected ? freeingMs : isChanging ? checkSoonMs : checkMs)
    if (pressure !== before) this.#tell({ pressure, before, residentBytes, limitBytes })
  }

  /**
   * If memory may be short, garbage is collected, and the next check tells how much is left. Until
   * then the result is uncertain. The first check does the same, so that the garbage of the start
   * does not count as what the idle process needs.
   */
  #measure(): { readonly residentBytes: number; readonly isCertain: boolean } {
    const { limitBytes, shedding } = this.#parts
    const isCollected = this.#isCollected
    this.#isCollected = false
    if (isCollected) this.#meter.trim()
    const { residentBytes } = this.#meter.usage()
    if (isCollected || this.#idleBytes !== undefined)
      this.#idleBytes = Math.min(this.#idleBytes ?? residentBytes, residentBytes)
    const { begins, ends } = pressureBounds.moderate
    const shortPart = shedding.pressure === 'none' ? begins : ends
    const mayBeShort = this.#idleBytes === undefined || this.#partOf(residentBytes) >= shortPart
    if (!mayBeShort || isCollected) return { residentBytes, isCertain: true }
    this.#collect(residentBytes >= limitBytes)
    return { residentBytes, isCertain: false }
  }

  /** Collects garbage if the last time is long enough ago, which is shorter above the limit. */
  #collect(isOver: boolean): void {
    const { clock } = this.#parts
    const startMs = clock.monotonicMs()
    const { endMs, tookMs } = this.#collected
    const pauseMs = isOver ? tookMs / collectPartOver : Math.max(checkMs, tookMs / collectPart)
    if (startMs < endMs + pauseMs) return
    this.#meter.collect()
    this.#isCollected = true
    const nowMs = clock.monotonicMs()
    this.#collected = { endMs: nowMs, tookMs: nowMs - startMs }
  }

  #partOf(usedBytes: number): number {
    const { limitBytes } = this.#parts
    return usedPart({ usedBytes, idleBytes: this.#idleBytes ?? 0, limitBytes })
  }

  #relieve(pressure: MemoryPressure): void {
    const { buffers, shedding } = this.#parts
    if (pressure === 'none') buffers.tighten()
    else buffers.tighten(buffersKeptShort)
    shedding.relieve(pressure)
  }

  #tell(event: PressureEvent): void {
    const { pressure, residentBytes, limitBytes } = event
    const level = pressure === 'none' ? 'info' : 'warn'
    this.#parts.logger.log(level, 'memory-pressure', { pressure, residentBytes, limitBytes })
    for (const listener of this.#listeners) listener(event)
  }
}
