// Runs the scenarios under many seeds: `npm run lab -- sim --seeds 1000 [--from SEED] [--scenario NAME]`. Stops at
// the first violation of a scenario and prints its seed. With --twice each seed runs twice and must leave the
// same trace.

import { parseArgs } from 'node:util'
import { scenarios } from './scenarios.ts'

const { values } = parseArgs({
  options: {
    seeds: { type: 'string', default: '100' },
    from: { type: 'string', default: '0' },
    scenario: { type: 'string', multiple: true },
    twice: { type: 'boolean', default: false },
  },
})
const first = Number(values.from)
const count = Number(values.seeds)
if (!Number.isSafeInteger(first) || !Number.isSafeInteger(count) || count < 1) {
  console.error('sim: --seeds and --from take whole numbers')
  process.exit(2)
}
const unknown = values.scenario?.find((given) => !scenarios.some(({ name }) => name === given))
if (unknown !== undefined) {
  console.error(`sim: --scenario takes ${scenarios.map(({ name }) => name).join(', ')}`)
  process.exit(2)
}
const chosen = scenarios.filter(({ name }) => values.scenario?.includes(name) ?? true)
let [passed, failed] = [0, 0]
for (const scenario of chosen) {
  const startedMs = performance.now()
  const before = process.cpuUsage()
  const totals = new Map<string, number>()
  let [ran, simulatedMs, events] = [0, 0, 0]
  for (let seed = first; seed < first + count; seed += 1) {
    try {
      const result = await scenario.run(seed)
      if (values.twice) {
        const again = await scenario.run(seed)
        if (again.traceHash !== result.traceHash)
          throw new Error(`seed ${seed} left two different traces`)
      }
      for (const [fact, value] of Object.entries(result.facts))
        totals.set(fact, (totals.get(fact) ?? 0) + value)
      ran += 1
      simulatedMs += result.simulatedMs
      events += values.twice ? 2 * result.events : result.events
      passed += 1
    } catch (error) {
      failed += 1
      console.error(
        `\n${scenario.name}, seed ${seed}: ${error instanceof Error ? error.message : error}`,
      )
      console.error(
        `again: npm run lab -- sim --scenario ${scenario.name} --from ${seed} --seeds 1`,
      )
      break
    }
  }
  const seconds = ((performance.now() - startedMs) / 1000).toFixed(1)
  const facts = [...totals].map(([fact, value]) => `${fact} ${value}`).join(', ')
  const hours = (simulatedMs / 3_600_000).toFixed(1)
  console.log(`${scenario.name}: ${ran} seeds in ${seconds} s, ${hours} simulated hours: ${facts}`)
  // Processor time, because other programs may have had a part of the seconds.
  const { user, system } = process.cpuUsage(before)
  const rate = Math.round((events * 1e6) / (user + system))
  console.log(`  ${events} events, ${rate} in a second of one core`)
}
console.log(`${passed} passed, ${failed} failed, 0 skipped`)
process.exit(failed > 0 ? 1 : 0)
