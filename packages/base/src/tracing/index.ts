export { isTraceparent } from './traceparent.ts'
export { isTracing, programTracer, tracerOf } from './tracer.ts'
