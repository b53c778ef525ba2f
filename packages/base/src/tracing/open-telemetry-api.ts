// What a program has registered with `@opentelemetry/api` 1.x. All copies of that package share one
// global object, which is read here. An import would load the package into programs without an SDK,
// and a copy that is newer than the program's would ignore the program's SDK.

export interface SpanContext {
  readonly traceId: string
  readonly spanId: string
  readonly traceFlags: number
  readonly isRemote?: boolean
}

export interface Span {
  spanContext(): SpanContext
  setStatus(status: { code: number; message?: string }): unknown
  setAttribute(name: string, value: string): unknown
  end(): void
}

export interface Context {
  getValue(key: symbol): unknown
  setValue(key: symbol, value: unknown): Context
  deleteValue(key: symbol): Context
}

export interface TracerProvider {
  getTracer(name: string): { startSpan(name: string, options: object, context: Context): Span }
}

interface Registered {
  readonly trace?: TracerProvider
  readonly context?: {
    active(): Context
    with<Value>(context: Context, work: () => Value): Value
  }
}

/** The values of `SpanKind`. */
export const spanKinds = { internal: 0, server: 1, client: 2, producer: 3, consumer: 4 } as const
/** The value of `SpanStatusCode.ERROR`. */
export const errorStatus = 2
export const spanKey = Symbol.for('OpenTelemetry Context Key SPAN')
export const rootContext = contextOf(new Map())

const registryKey = Symbol.for('opentelemetry.js.api.1')

// V8 finds an undefined global ten times as fast as it misses an absent one. The API takes both alike.
if (!(registryKey in globalThis))
  Reflect.defineProperty(globalThis, registryKey, { writable: true, configurable: true })

/** Undefined until the program registers something. */
export function registered(): Registered | undefined {
  return (globalThis as { [registryKey]?: Registered })[registryKey]
}

/** A span that is recorded elsewhere. Programs may call any method of the active span. */
export function remoteSpan(context: SpanContext): Span {
  const ignore = (): Span => span
  const span = {
    spanContext: () => context,
    isRecording: () => false,
    setAttribute: ignore,
    setAttributes: ignore,
    addEvent: ignore,
    addLink: ignore,
    addLinks: ignore,
    setStatus: ignore,
    updateName: ignore,
    recordException: ignore,
    end: ignore,
  }
  return span
}

function contextOf(values: ReadonlyMap<symbol, unknown>): Context {
  const setValue = (key: symbol, value: unknown) => contextOf(new Map(values).set(key, value))
  return {
    getValue: (key) => values.get(key),
    setValue,
    deleteValue: (key) => setValue(key, undefined),
  }
}
