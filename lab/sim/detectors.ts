// What the detectors of @myelin/guard miss and what they invent, over synthetic traffic from fixed seeds: the delay until
// an attack is noticed, and false alarms each day. The tables are in design/evidence/measurements.md.
//
//   npm run lab -- detectors              14 days of each habit, 10 attacks of each kind
//   npm run lab -- detectors --days 100   more of both

import { parseArgs } from 'node:util'
import { attacks, daySeconds, habits, replay } from '@myelin/fixtures/guard/traces'

const { values } = parseArgs({ options: { days: { type: 'string', default: '14' } } })
const days = Math.max(1, Number(values.days))
const runs = 10
const startSecond = 7200

console.log(
  '| correct peer | alarms a day | of which severe enough to restrain it |\n|---|---|---|',
)
for (const habit of Object.keys(habits)) {
  const alarms = replay({ seed: `habit ${habit}`, habit, seconds: days * daySeconds })
  const severe = alarms.filter(({ severity, agent }) => isSevere(severity) && agent !== undefined)
  console.log(`| ${habit} | ${perDay(alarms.length)} | ${perDay(severe.length)} |`)
}

console.log('\n| attack | noticed | delay, median and longest | severity |\n|---|---|---|---|')
for (const [name, { kind, over }] of Object.entries(attacks)) {
  const first = Array.from({ length: runs }, (_, run) =>
    replay({
      seed: `${name} ${run}`,
      habit: over,
      seconds: startSecond + 1200,
      attack: { name, startSecond },
    }).find((alarm) => alarm.second >= startSecond && alarm.kind === kind),
  ).flatMap((alarm) => alarm ?? [])
  const delays = first.map(({ second }) => second - startSecond).sort((a, b) => a - b)
  const median = delays[delays.length >> 1] ?? Number.NaN
  const severities = [...new Set(first.map(({ severity }) => severity))].join(', ')
  console.log(
    `| ${name} | ${first.length} of ${runs} | ${median} s, ${delays.at(-1)} s | ${severities} |`,
  )
}

function isSevere(severity: string): boolean {
  return severity === 'high' || severity === 'critical'
}

function perDay(count: number): string {
  return (count / days).toFixed(2)
}
