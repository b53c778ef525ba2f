// The security log: every refusal as a structured event with a severity. All events are counted.
// They are logged unless one peer repeats itself too fast, and the latest are kept in memory.
// Events contain ids and codes, never payloads, keys or tokens.

import { BoundedQueue, type Clock, type Logger, type LogLevel } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { peersMax, recentEventsMax, refusalsLoggedPerSecond } from './limits.ts'
import { TokenBucket } from './token-bucket.ts'

/** How serious an event is. */
export type Severity = 'info' | 'warning' | 'alert'

/** An event about security. */
export interface SecurityEvent {
  /** The kind in kebab-case, such as `message-forbidden`. */
  readonly kind: string
  readonly severity: Severity
  readonly agent?: AgentId | undefined
  /**
   * A code that this agent has chosen, never the peer: the reason of a refusal, or the fault of a
   * certificate.
   */
  readonly reason?: string | undefined
  /** Further information, such as the message type or the address. */
  readonly detail?: string | undefined
  /** What an operator can do if the refusal was not intended. */
  readonly hint?: string | undefined
}

/** An event with its time. */
export interface RecordedEvent extends SecurityEvent {
  /** When it happened, as Unix time in ms. */
  readonly atMs: number
}

const levels: Readonly<Record<Severity, LogLevel>> = {
  info: 'info',
  warning: 'warn',
  alert: 'error',
}
/** This agent chooses the kinds, so an attacker cannot reach this limit. */
const kindsMax = 256
const loggedRate = { perSecond: refusalsLoggedPerSecond, burst: refusalsLoggedPerSecond } as const

/** Records security events. */
export class SecurityLog {
  readonly #clock: Clock
  readonly #logger: Logger
  readonly #counts = new Map<string, number>()
  readonly #recent = new BoundedQueue<RecordedEvent>(recentEventsMax)
  readonly #buckets = new Map<string, TokenBucket>()
  readonly #watchers = new Set<(event: SecurityEvent) => void>()
  readonly #readers = new Set<(event: RecordedEvent) => void>()

  constructor(clock: Clock, logger: Logger) {
    this.#clock = clock
    this.#logger = logger
  }

  /** Calls `watcher` for every event, including those that are only counted. */
  watch(watcher: (event: SecurityEvent) => void): Disposable {
    this.#watchers.add(watcher)
    return { [Symbol.dispose]: () => void this.#watchers.delete(watcher) }
  }

  /**
   * Calls `reader` for each event that is logged. If one peer repeats itself too fast, some are
   * left out.
   */
  follow(reader: (event: RecordedEvent) => void): Disposable {
    this.#readers.add(reader)
    return { [Symbol.dispose]: () => void this.#readers.delete(reader) }
  }

  /** Counts an event, and logs it unless there are too many. */
  record(event: SecurityEvent): void {
    for (const watcher of this.#watchers) watcher(event)
    if (this.#counts.size < kindsMax || this.#counts.has(event.kind)) {
      this.#counts.set(event.kind, (this.#counts.get(event.kind) ?? 0) + 1)
    }
    if (this.#recent.isFull) this.#recent.shift()
    const recorded = { ...event, atMs: this.#clock.wallMs() }
    this.#recent.push(recorded)
    if (!this.#isLogged(event)) return
    const { kind, severity, agent, reason, detail, hint } = event
    const why = reason === undefined ? {} : { reason }
    const fields = { kind, severity, agent, ...why, detail, ...(hint && { mend: hint }) }
    this.#logger.log(levels[severity], 'security', fields)
    for (const reader of this.#readers) reader(recorded)
  }

  /** How often each kind has happened. */
  get counts(): Readonly<Record<string, number>> {
    return Object.fromEntries(this.#counts)
  }

  /** Returns the latest events, the oldest first. */
  recent(): RecordedEvent[] {
    const events: RecordedEvent[] = []
    for (let left = this.#recent.size; left > 0; left -= 1) {
      const event = this.#recent.shift() as RecordedEvent
      events.push(event)
      this.#recent.push(event)
    }
    return events
  }

  #isLogged(event: SecurityEvent): boolean {
    const key = `${event.kind} ${event.agent ?? ''}`
    const nowMs = this.#clock.monotonicMs()
    let bucket = this.#buckets.get(key)
    if (bucket === undefined) {
      this.#makeRoom(nowMs)
      bucket = new TokenBucket(loggedRate, nowMs)
      this.#buckets.set(key, bucket)
    }
    return bucket.take(1, nowMs)
  }

  /** A full bucket is as good as none, so peers that have caused no event lately take no memory. */
  #makeRoom(nowMs: number): void {
    for (const [key, bucket] of this.#buckets) {
      if (this.#buckets.size < peersMax && bucket.waitMs(loggedRate.burst, nowMs) > 0) return
      this.#buckets.delete(key)
    }
  }
}
