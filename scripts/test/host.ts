// The program of a process of tests. It runs its files one after another, each as a suite, so that the hooks of a file
// hold for that file alone. reporter.ts tells the results.

import { subscribe } from 'node:diagnostics_channel'
import { readFileSync } from 'node:fs'
import { resolve } from 'node:path'
import { beforeEach, getTestContext, suite, type TestContext } from 'node:test'
import { setImmediate as turn } from 'node:timers/promises'
import { pathToFileURL } from 'node:url'
import { tell } from './events.ts'

const files = process.argv.splice(2)
let file = ''
const titleOf = (fullName: string): string => fullName.slice(`${file} > `.length)

subscribe('myelin.verifies', (rows) => {
  const context = getTestContext()
  const title = titleOf(context?.fullName ?? '')
  tell({ kind: 'cited', file, title, rows: rows as readonly string[] })
})
beforeEach((context) => {
  const { fullName, tags } = context as TestContext
  tell({ kind: 'began', file, title: titleOf(fullName), isSlow: tags.includes('slow') })
})

if (files.some(hasProperties)) {
  const { configureGlobal } = await import('fast-check')
  configureGlobal({ seed: Number(process.env.TEST_SEED ?? 1) })
}

for (file of files) {
  tell({ kind: 'began', file, title: '', isSlow: false })
  const url = pathToFileURL(resolve(file)).href
  // The timers of the product keep no process alive, and a test may wait for nothing else.
  const alive = setInterval(() => {}, 60_000)
  await suite(file, async () => void (await import(url)))
  clearInterval(alive)
  // The reporter catches up.
  await turn()
  tell({ kind: 'file-ended', file, open: process.getActiveResourcesInfo() })
}

function hasProperties(path: string): boolean {
  return path.includes('.fuzz.') || readFileSync(path, 'utf8').includes("'fast-check'")
}
