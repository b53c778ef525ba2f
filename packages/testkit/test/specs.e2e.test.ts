// The smallest bounds of each specification. `npm run lab -- specs` explores more.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { verifies } from '@myelin/testkit'
import { checkPromela, spinIsMissing } from '../../../lab/specs/promela.ts'
import { specs } from '../../../lab/specs/specs.ts'
import { checkTla, tlcIsMissing } from '../../../lab/specs/tla.ts'

const skip = tlcIsMissing()

for (const { name, describes, bounds } of specs) {
  const [{ tla, promela }] = bounds
  let states = 0

  test(`by the specification ${name}, ${describes}`, { skip }, async () => {
    verifies('R116')
    const explored = await checkTla(name, tla)
    assert.equal(explored.violation, undefined)
    const broken = await checkTla(name, tla, { isBroken: true })
    assert.match(broken.violation ?? '', /^Invariant \w+ is violated/)
    states = explored.states
  })

  test(`the model ${name} for Spin has the same states`, {
    skip: skip || spinIsMissing(),
  }, async () => {
    verifies('R116')
    assert.deepEqual(await checkPromela(name, promela), { states, violation: undefined })
    const broken = await checkPromela(name, promela, { isBroken: true })
    assert.match(broken.violation ?? '', /^assertion violated/)
  })
}
