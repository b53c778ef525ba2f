// Takes the picture of a training in the README, with Debian's Chromium:
//
//   node --conditions=@myelin/source scripts/pictures/training.ts [FILE]

import { openBrowser, openMachine } from '@myelin/fixtures/assistants/dashboard-scene'
import { startTraining, trainingLink } from '@myelin/fixtures/learning/training-scene'

const path = process.argv[2] ?? 'docs/dashboard-training.png'
await using opened = new AsyncDisposableStack()
const scene = { after: (end: () => unknown) => opened.defer(async () => void (await end())) }

const page = await (await openBrowser(scene)).newPage({ viewport: { width: 1280, height: 880 } })
const machine = await openMachine(scene)
const training = await startTraining(scene, { rounds: 30, heldRound: 19, slowMs: 2400 })
await page.goto(await trainingLink(machine, training))
await page.getByText('the round waits for it').waitFor()
await page.screenshot({ path })
console.log(`saved ${path}`)
