// Thousands of short histories of a vault, without a network. What fails is made as short as possible.

import { Simulation } from '@myelin/testkit'
import { resultOf, type Scenario } from './scenario.ts'
import { Copies, randomSteps, type Step } from './vault/copies.ts'
import { playOrShrink } from './vault/shrinking.ts'

const stepsCount = 120

export const vaultHistoriesScenario: Scenario = {
  name: 'vault-histories',
  describes:
    'whatever order clocks, backups and cleaning go wrong in, copies of a vault become equal',
  seeds: 40,
  run: async (seed) => {
    const steps = randomSteps(new Simulation({ seed }).random('steps'), stepsCount)
    return await playOrShrink(steps, (some) => play(seed, some))
  },
}

async function play(seed: number, steps: readonly Step[]) {
  const simulation = new Simulation({ seed })
  const copies = new Copies(simulation)
  await copies.found()
  for (const step of steps) await copies.take(step)
  await copies.settle()
  return resultOf(simulation, copies.facts)
}
