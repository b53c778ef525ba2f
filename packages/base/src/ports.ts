// The interfaces through which the pure packages reach the outside world. The real implementations
// are in system.ts, and the simulated ones in @myelin/testkit. Nothing else in Myelin uses a clock,
// a timer, the random source of the system or a disk.

import type { DocumentReader, SharedEntries } from './shared-entries.ts'

/** A timer that has been set. You may call `cancel` at any time, also after it has fired. */
export interface Timer {
  /** Prevents the callback, if it has not run yet. */
  cancel(): void
}

/** A source of time. */
export interface Clock {
  /** The time in ms since 1970, for timestamps that others read. It may jump. */
  wallMs(): number
  /**
   * The time in ms since some fixed moment, for durations and deadlines. It never goes backwards.
   */
  monotonicMs(): number
  /**
   * Calls `callback` once after `delayMs`. The process may end before that, unless you set
   * `keepsAlive`, which is for waits that are themselves the work.
   */
  setTimer(
    delayMs: number,
    callback: () => void,
    options?: { readonly keepsAlive?: boolean },
  ): Timer
  /** Calls `callback` in this turn of the event loop, after the current synchronous code. */
  defer(callback: () => void): void
  /**
   * Calls `callback` in this turn too, but after all promise callbacks, also those that they add.
   * Not every clock can do that.
   */
  readonly deferLast?: ((callback: () => void) => void) | undefined
}

/** A source of randomness. */
export interface Random {
  /** Fills `target` with cryptographically secure random bytes, and returns it. */
  fill<Target extends Uint8Array>(target: Target): Target
}

/** The levels of log events, from the least to the most important. */
export type LogLevel = 'trace' | 'debug' | 'info' | 'warn' | 'error'

/** The fields of a log event by their names. */
export type LogFields = Readonly<Record<string, unknown>>

/**
 * Takes structured log events. Each has a fixed name in lower case, and fields, which never contain
 * secrets.
 */
export interface Logger {
  /** Logs one event. */
  log(level: LogLevel, event: string, fields?: LogFields): void
  /** Returns a logger that adds `fields` to each event. */
  child(fields: LogFields): Logger
}

/** A small durable key-value store. `put` resolves only when the value survives a crash. */
export interface Store {
  /** Resolves to the value of a key; undefined if there is none. */
  get(key: string): Promise<Uint8Array | undefined>
  /** Stores a value, in place of the old one if there is one. */
  put(key: string, value: Uint8Array): Promise<void>
  /**
   * Stores a value if the key has none yet, in one step for all processes. Resolves to false if the
   * key has a value. Only one process may use a store without this method.
   */
  create?(key: string, value: Uint8Array): Promise<boolean>
  /** Removes a key and its value. */
  delete(key: string): Promise<void>
  /** Resolves to the keys that begin with `prefix`, in order. */
  list(prefix: string): Promise<string[]>
  /**
   * Opens a document whose entries several processes may change at once. If there is a value under
   * the key `document`, its entries are copied into the document first. Only one process may use a
   * store without this method.
   */
  share?(document: string, read: DocumentReader): SharedEntries
}

/** A logger that drops all events. */
export const silentLogger: Logger = {
  log: () => {},
  child: () => silentLogger,
}

/** One step of a trace. */
export interface TraceSpan {
  /**
   * The context for later steps, in the form of the header `traceparent` (W3C Trace Context). It is
   * that of the parent if there is no SDK.
   */
  readonly trace: string | undefined
  /** Calls `work` with this span as the active one, which it stays across `await`. Does not end it. */
  run<Value>(work: () => Value): Value
  /** Ends the step, with an error if it has failed. */
  end(error?: unknown): void
}

/** Options of `Tracer.begin`. */
export interface TraceSpanOptions {
  readonly kind: 'producer' | 'consumer' | 'client' | 'server' | 'internal'
  /**
   * The context of the step that led to this one. The default is the active span, except for
   * `consumer` and `server`, which then begin a trace: their cause is outside the process.
   */
  readonly parent?: string | undefined
  /** Facts by their names in the conventions of OpenTelemetry. They never contain payloads. */
  readonly attributes?: Readonly<Record<string, string | number | boolean>> | undefined
}

/** Records what happens to a message across processes. */
export interface Tracer {
  begin(name: string, options: TraceSpanOptions): TraceSpan
  /** The `traceparent` of the program's active span, if there is one. */
  active(): string | undefined
  /** Calls `work` inside a span that is recorded elsewhere, or outside any span for undefined. */
  run<Value>(trace: string | undefined, work: () => Value): Value
}

const noSpan: TraceSpan = { trace: undefined, run: (work) => work(), end: () => {} }

/** Records nothing, and passes on the context of the caller. */
export const noTracer: Tracer = {
  begin: (_name, { parent }) => (parent === undefined ? noSpan : { ...noSpan, trace: parent }),
  active: () => undefined,
  run: (_trace, work) => work(),
}
