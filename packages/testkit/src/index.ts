/**
 * Test tools that the packages of Myelin share.
 *
 * ```ts
 * // Fragment: the package `myelin` does not export this entry.
 * import { skipWithout, verifies } from '@myelin/testkit'
 *
 * verifies('R131')
 * console.log(skipWithout('vectors/noise'))
 * ```
 */
export { type AeadSubject, aeadCompliance } from './aead-compliance.ts'
export { type EventuallyOptions, eventually, patientMs } from './eventually.ts'
export { freePort } from './free-port.ts'
export {
  describeFailure,
  type FuzzOptions,
  type FuzzReport,
  fuzzTarget,
  parseRegression,
} from './fuzz/fuzz.ts'
export { type Mutator, type MutatorOptions, mutator } from './fuzz/mutator.ts'
export {
  type Decoded,
  type FuzzBounds,
  type FuzzFailure,
  type FuzzFailureKind,
  type FuzzTarget,
  type Judgement,
  judge,
} from './fuzz/target.ts'
export {
  type KeyProviderSubject,
  keyProviderCompliance,
  type SigningKeySubject,
} from './key-provider-compliance.ts'
export { sharedPath, skipWithout } from './shared-data.ts'
export { Host } from './simulation/host.ts'
export { type LinkQuality, perfectLink } from './simulation/link-quality.ts'
export { SimulatedNetwork } from './simulation/network.ts'
export { SeededRandom } from './simulation/seeded-random.ts'
export { Simulation, type SimulationOptions } from './simulation/simulation.ts'
export { SimulatedStore } from './simulation/store.ts'
export { Trace } from './simulation/trace.ts'
export { runTool, skipWithoutTool, type ToolOptions, type ToolRun, toolsFolder } from './tool.ts'
export {
  type ComplianceOptions,
  type DatagramSubject,
  datagramTransportCompliance,
  type RegisterTest,
  type StreamSubject,
  streamTransportCompliance,
} from './transport-compliance.ts'
export { verifies } from './verifies.ts'
export { VirtualClock } from './virtual-clock.ts'
