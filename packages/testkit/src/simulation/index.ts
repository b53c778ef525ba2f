export type { Host } from './host.ts'
export type { LinkQuality } from './link-quality.ts'
export { Simulation, type SimulationOptions } from './simulation.ts'
