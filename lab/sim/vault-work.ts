// Short histories in which a team works on a vault through absences, wrong clocks, snapshots, locks, changes of
// rights and cleaning. What fails is made as short as possible.

import { Simulation } from '@myelin/testkit'
import { resultOf, type Scenario } from './scenario.ts'
import { playOrShrink } from './vault/shrinking.ts'
import { History } from './vault-work/history.ts'
import { randomSteps, type Step } from './vault-work/steps.ts'

const stepsCount = 70

export const vaultWorkScenario: Scenario = {
  name: 'vault-work',
  describes:
    'each confirmed write to a vault is present, was replaced by a rule or was reported, and no erased value returns',
  seeds: 30,
  run: async (seed) => {
    const steps = randomSteps(new Simulation({ seed }).random('steps'), stepsCount)
    return await playOrShrink(steps, (some) => play(seed, some))
  },
}

async function play(seed: number, steps: readonly Step[]) {
  const simulation = new Simulation({ seed })
  const history = new History(simulation)
  await history.found()
  for (const step of steps) await history.take(step)
  await history.end()
  return resultOf(simulation, history.facts)
}
