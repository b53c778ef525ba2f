// Simulates a mesh with bounded views: `npm run -s lab -- bounded-mesh [--members 10000] [--minutes 10]
// [--churn 0.01] [--behind-nat 0.5] [--seed N]`. It prints its figures as JSON, and fails unless over 99 % of the
// publications and lookups succeed and every member has the revocation.

import { parseArgs } from 'node:util'
import { measureChurn } from './churn.ts'

const { values } = parseArgs({
  options: {
    members: { type: 'string', default: '10000' },
    minutes: { type: 'string', default: '10' },
    churn: { type: 'string', default: '0.01' },
    'behind-nat': { type: 'string', default: '0' },
    seed: { type: 'string', default: '1' },
  },
})
const [members, minutes, seed] = [values.members, values.minutes, values.seed].map(Number) as [
  number,
  number,
  number,
]
const [churn, behindNat] = [Number(values.churn), Number(values['behind-nat'])]
if (
  !(members >= 10 && minutes >= 1 && [churn, behindNat].every((share) => share >= 0 && share <= 1))
) {
  console.error('bounded-mesh: give at least 10 members and 1 minute, and shares from 0 to 1')
  process.exit(2)
}
const figures = await measureChurn({ members, minutes, seed, churn, behindNat })
console.log(JSON.stringify(figures, null, 2))
const { publicationsSucceeded = 0, lookupsSucceeded = 0, membersWithoutRevocation } = figures
const isMet = Math.min(publicationsSucceeded, lookupsSucceeded) > 0.99
process.exit(isMet && membersWithoutRevocation === 0 ? 0 : 1)
