export { isTraceparent } from './traceparent.ts'
export { programTracer, tracerOf } from './tracer.ts'
