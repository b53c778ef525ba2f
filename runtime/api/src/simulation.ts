/**
 * Runs agents in one process on a simulated clock and network, so that a day takes seconds and a seed repeats a run.
 *
 * @see examples/phones/README.md
 */

export {
  type Host,
  type LinkQuality,
  Simulation,
  type SimulationOptions,
} from '@myelin/testkit/simulation'
