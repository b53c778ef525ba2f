// The program of a process of tests. It runs its files one after another, each as a suite, so that the hooks of a file
// hold for that file alone. reporter.ts tells the results.

import { subscribe } from 'node:diagnostics_channel'
import { readFileSync } from 'node:fs'
import { resolve } from 'node:path'
import { beforeEach, getTestContext, suite, type TestContext } from 'node:test'
import { setImmediate as turn } from 'node:timers/promises'
import { pathToFileURL } from 'node:url'
import { shareStrippedSources } from '../coverage/stripped-sources.ts'
import { tell } from './events.ts'

const files = process.argv.splice(2)
let file = ''
let testsCount = 0
const titleOf = (fullName: string): string => fullName.slice(`${file} > `.length)

subscribe('myelin.verifies', (rows) => {
  const context = getTestContext()
  const title = titleOf(context?.fullName ?? '')
  tell({ kind: 'cited', file, title, rows: rows as readonly string[] })
})
// An agent goes on after an exception in a timer or a session. A test does not, unless it has asked for it.
subscribe('myelin.fault', (event) => {
  const { reason, detail } = event as { readonly reason: string; readonly detail: string }
  if (!detail.includes('on purpose')) throw new Error(`an exception in a ${reason}: ${detail}`)
})
beforeEach((context) => {
  const { fullName, tags, signal } = context as TestContext
  const id = ++testsCount
  tell({ kind: 'began', id, file, title: titleOf(fullName), isSlow: tags.includes('slow') })
  signal.addEventListener('abort', () => tell({ kind: 'ended', id }))
})

if (process.env.COVERAGE_STRIPPED) shareStrippedSources(process.env.COVERAGE_STRIPPED)
if (files.some(hasProperties)) {
  const { configureGlobal } = await import('fast-check')
  configureGlobal({ seed: Number(process.env.TEST_SEED ?? 1) })
}

for (file of files) {
  tell({ kind: 'file-began', file })
  // The timers of the product keep no process alive, and a test may wait for nothing else.
  const alive = setInterval(() => {}, 60_000)
  await suite(file, () => load(file))
  clearInterval(alive)
  // The reporter catches up.
  await turn()
  tell({ kind: 'file-ended', file, open: process.getActiveResourcesInfo() })
}

async function load(path: string): Promise<void> {
  if (/\.(?:only|runOnly)\(|\bonly: *true/.test(readFileSync(path, 'utf8')))
    throw new Error('"only" would drop the other tests of this file without a word: take it out')
  await import(pathToFileURL(resolve(path)).href)
}

function hasProperties(path: string): boolean {
  return path.includes('.fuzz.') || readFileSync(path, 'utf8').includes("'fast-check'")
}
