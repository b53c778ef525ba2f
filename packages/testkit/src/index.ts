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
export { aeadCompliance } from './aead-compliance.ts'
export { eventually, patientMs } from './eventually.ts'
export { freePort } from './free-port.ts'
export { describeFailure, type FuzzReport, fuzzTarget, parseRegression } from './fuzz/fuzz.ts'
export { type Mutator, mutator } from './fuzz/mutator.ts'
export { type Decoded, type FuzzBounds, type FuzzTarget, judge } from './fuzz/target.ts'
export { keyProviderCompliance } from './key-provider-compliance.ts'
export { sharedPath, skipWithout } from './shared-data.ts'
export { Host } from './simulation/host.ts'
export type { LinkQuality } from './simulation/link-quality.ts'
export { SeededRandom } from './simulation/seeded-random.ts'
export { Simulation, type SimulationOptions } from './simulation/simulation.ts'
export { Trace } from './simulation/trace.ts'
export { runTool, skipWithoutTool, type ToolRun, toolsFolder } from './tool.ts'
export { datagramTransportCompliance, streamTransportCompliance } from './transport-compliance.ts'
export { verifies } from './verifies.ts'
export { VirtualClock } from './virtual-clock.ts'
