// Plants ten troubles at real daemons, one scene each. Before a trouble, `myelin status`, `myelin doctor`, the metrics
// and the dashboard must find all well. Then all four must show it, and after its advice is followed, all must be well again.
// With Chromium on the PATH, the page of the first trouble is also read in the browser. It needs Linux.
//
//   npm run lab -- troubles
//     --only NAME    only this trouble; may be given several times
//     --at-once N    scenes at the same time, 3 by default

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { networkInterfaces } from 'node:os'
import { parseArgs } from 'node:util'
import { describeError } from '@myelin/base'
import { chromiumPath, openBrowser } from '@myelin/fixtures/assistants/dashboard-scene'
import { patientMs } from '@myelin/testkit'
import { Scene } from './scene.ts'
import { type Trouble, troubles } from './troubles.ts'
import { allShow, allWell, linkOf } from './views.ts'

const { values } = parseArgs({
  options: {
    only: { type: 'string', multiple: true },
    'at-once': { type: 'string', default: '3' },
  },
})
const names = values.only ?? Object.keys(troubles)
const atOnce = Number(values['at-once'])
if (names.some((name) => !Object.hasOwn(troubles, name)))
  refuse(`--only takes one of: ${Object.keys(troubles).join(', ')}`)
if (!Number.isInteger(atOnce) || atOnce < 1) refuse('--at-once takes a whole number from 1')
// Doctor sends multicast, and a scene mounts a disk.
if (Object.keys(networkInterfaces()).length > 0)
  refuse('this needs a network of its own; start it with: npm run lab -- troubles')
execFileSync('ip', ['link', 'set', 'lo', 'up'])

const waiting = names.values()
let passed = 0
await Promise.all(
  Array.from({ length: atOnce }, async () => {
    for (const name of waiting) {
      try {
        console.log(`passed  ${name}: ${await play(troubles[name] as Trouble, name === names[0])}`)
        passed += 1
      } catch (error) {
        console.log(`FAILED  ${name}: ${describeError(error)}`)
      }
    }
  }),
)
console.log(
  `${passed} of ${names.length} troubles were shown by all four, and mended by their advice`,
)
process.exitCode = passed === names.length ? 0 : 1

async function play({ line: check, advice, prepare }: Trouble, isFirst: boolean): Promise<string> {
  await using scene = new Scene()
  const { watched, plant, mend } = await prepare(scene)
  await step('before', allWell(watched))
  await step('planting', plant())
  const line = await step('planted', allShow(watched, check))
  const page = isFirst && chromiumPath !== undefined ? await openPage(scene) : undefined
  await page?.goto(await linkOf(watched))
  // Dead letters have cards with buttons in place of advice.
  const [title, text] =
    check.check === 'dead-letters'
      ? [/Undelivered mail/, 'Dead letter']
      : [/failing check/, line.mend.replaceAll('"', '')]
  await page?.getByRole('region', { name: title }).getByText(text).first().waitFor()
  assert.match(line.mend, advice, `the tool does not know how to follow: ${line.mend}`)
  const printed = /myelin ([^";,]+)/.exec(line.mend)?.[1]?.split(' ') ?? []
  await step(
    'mending',
    mend(() => watched.run(...printed)),
  )
  await step('mended', allWell(watched))
  await page?.getByText('All is well').waitFor()
  const seen = page === undefined ? '' : ' (also in Chromium)'
  return `${line.state}${seen}\n        ${line.says}\n        ${line.mend}`
}

async function openPage({ opened }: Scene) {
  const browser = await openBrowser({ after: (end) => opened.defer(end as () => Promise<void>) })
  const page = await browser.newPage()
  page.setDefaultTimeout(patientMs(30_000))
  return page
}

function step<Value>(name: string, work: Promise<Value>): Promise<Value> {
  return work.catch((error) => Promise.reject(new Error(`${name}: ${describeError(error)}`)))
}

function refuse(reason: string): never {
  console.error(`troubles: ${reason}`)
  process.exit(2)
}
