// Measures a mesh in the simulator: `npm run -s lab -- mesh [--hosts 1000] [--loss 0.2] [--seed N] [--json]`. Above a thousand
// hosts, or with --light, one table stands for their memberships; with several sizes each is measured. --traffic measures
// only the bytes of a member.

import { parseArgs } from 'node:util'
import { link, type MeshFigures, measureMesh } from './figures.ts'
import { measureTraffic, type Traffic, trafficTimes } from './traffic.ts'

const fullHostsMax = 1000
const { values } = parseArgs({
  options: {
    hosts: { type: 'string', multiple: true, default: ['100'] },
    loss: { type: 'string', default: '0' },
    seed: { type: 'string', default: '1' },
    light: { type: 'boolean', default: false },
    traffic: { type: 'boolean', default: false },
    json: { type: 'boolean', default: false },
  },
})
const [sizes, lossRate, seed] = [values.hosts.map(Number), Number(values.loss), Number(values.seed)]
if (!sizes.every((size) => size >= 10 && size <= 100_000) || !(lossRate >= 0 && lossRate < 1)) {
  console.error('mesh: --hosts takes 10 to 100000, --loss a share below 1')
  process.exit(2)
}
type Figures = Partial<MeshFigures & Traffic>
const all: Figures[] = []
for (const hosts of sizes) {
  const isLight = values.light || hosts > fullHostsMax
  const run = { hosts, seed, link: { ...link, loss: lossRate }, ...trafficTimes }
  const figures = {
    hosts,
    ...(!values.traffic && (await measureMesh({ hosts, seed, lossRate, isLight }))),
    ...(!isLight && (await measureTraffic(run))),
  }
  all.push(figures)
  if (!values.json) print(figures)
}
if (values.json) console.log(JSON.stringify(all, null, 2))
process.exit(0)

function print({ membership, ...figures }: Figures): void {
  for (const [name, value] of Object.entries({ ...figures, ...membership }))
    console.log(`${name.padEnd(24)}${value}`)
  console.log()
}
