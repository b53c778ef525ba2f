// What peers may do by each way, tried at length: the table of all ways and states, random histories against a small model,
// and how soon a change is felt.

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { runHistories } from '@myelin/fixtures/rights/histories'
import { runMatrix } from '@myelin/fixtures/rights/matrix'
import { pageOf, pagePath } from '@myelin/fixtures/rights/page'
import { measureChanges } from '@myelin/fixtures/rights/promptness'

const usage = `usage: npm run -s lab -- rights matrix [--write] | histories [--count 1000] [--seed 1] | prompt [--peers 200]`

const { positionals, values } = parseArgs({
  allowPositionals: true,
  options: {
    write: { type: 'boolean', default: false },
    count: { type: 'string', default: '1000' },
    seed: { type: 'string', default: '1' },
    peers: { type: 'string', default: '200' },
  },
})

const [what] = positionals
if (what === 'matrix') {
  const page = pageOf(await runMatrix())
  if (values.write) writeFileSync(join(import.meta.dirname, '../..', pagePath), page)
  else console.log(page)
} else if (what === 'histories') {
  const count = Number(values.count)
  const { messages, heard } = await runHistories({ count, seed: Number(values.seed) })
  console.log(`${count} histories, ${messages} messages, ${heard} of them heard: as the model says`)
} else if (what === 'prompt') {
  const { peers, changes } = await measureChanges(Number(values.peers))
  for (const { change, longestMs } of changes)
    console.log(`${change}: felt by every way within ${Math.round(longestMs)} ms, ${peers} peers`)
} else {
  console.error(usage)
  process.exitCode = 2
}
process.exit()
