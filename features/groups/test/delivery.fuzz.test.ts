// A few short runs of `npm run lab -- sim --scenario groups` and of `group-absences`.

import { test } from 'node:test'
import * as fc from 'fast-check'
import { simulateAbsences } from '../../../lab/sim/group-absences.ts'
import { simulateGroup } from '../../../lab/sim/groups.ts'

test('each member reads each message once, whatever clocks, links and members do', async () => {
  const run = async (seed: number): Promise<void> => void (await simulateGroup(seed, 40))
  await fc.assert(fc.property(fc.noShrink(fc.nat()), run), { numRuns: 3 })
})

test('members deliver what an absent one has sent, and replace it', {
  tags: ['slow'],
}, async () => {
  const run = async (seed: number): Promise<void> => void (await simulateAbsences(seed, 40))
  await fc.assert(fc.property(fc.noShrink(fc.nat()), run), { numRuns: 4 })
})
