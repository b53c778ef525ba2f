// The published names of `myelin/guard/cedar`.

export { cedarEngine, cedarSchema, type LoadCedar } from '@myelin/guard/cedar'
