// A few short runs of `npm run lab -- sim --scenario groups`.

import { test } from 'node:test'
import fc from 'fast-check'
import { simulateGroup } from '../../../lab/sim/groups.ts'

test('each member reads each message once, whatever clocks, links and members do', async () => {
  const run = async (seed: number): Promise<void> => void (await simulateGroup(seed, 40))
  await fc.assert(fc.asyncProperty(fc.noShrink(fc.nat()), run), { numRuns: 3 })
})
