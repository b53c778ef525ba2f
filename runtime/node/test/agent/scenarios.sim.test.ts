import assert from 'node:assert/strict'
import { randomInt } from 'node:crypto'
import { test } from 'node:test'
import { verifies } from '@myelin/testkit'
import { scenarios } from '../../../../lab/sim/scenarios.ts'

verifies('R043', 'R045', 'R090', 'R091', 'R092', 'R101', 'R102')

/** In the test suite; `npm run lab -- sim --seeds 1000` runs more. */
const seedsMax = 15
/** Seeds that run twice, to see that they leave the same trace. */
const repeated = 2

for (const scenario of scenarios) {
  const { seeds = seedsMax, freshSeeds = 0 } = scenario
  test(`${seeds + freshSeeds} seeds: ${scenario.describes}`, async () => {
    const facts = new Map<string, number>()
    const fresh = Array.from({ length: freshSeeds }, () => randomInt(seeds, 2 ** 40))
    for (const seed of [...Array(seeds).keys(), ...fresh]) {
      const result = await scenario.run(seed).catch((cause) => {
        throw new Error(`${scenario.name}, seed ${seed}: ${cause.message}`, { cause })
      })
      for (const [fact, value] of Object.entries(result.facts))
        facts.set(fact, (facts.get(fact) ?? 0) + value)
      if (seed < repeated) {
        const again = await scenario.run(seed)
        assert.equal(again.traceHash, result.traceHash, `seed ${seed} left two different traces`)
      }
    }
    // A scenario in which nothing happens proves nothing.
    for (const [fact, value] of facts)
      if (fact !== 'failed') assert.ok(value > 0, `no ${fact} in ${seeds} seeds`)
  })
}
