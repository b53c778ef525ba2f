// Runs examples/chat in Chromium, with Vite and the packed package. Each answer has to be whole after a reload, in a
// second tab, after a sleep and after kills of the server, with each finished model call and tool run once. A stop has
// to end the Python model within a second, and a second visitor sees nothing.
//
//   npm run lab -- chat
//     --keep   keep the logs and the screenshots, as after a failure
//
// It needs Linux, with ip, nft and unshare, and the tools from: npm run install:servers -- --build
// inputs: examples/chat sdks/python/src

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { networkInterfaces, tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { openBrowser } from '@myelin/fixtures/browser/chromium'
import { Installation } from '@myelin/fixtures/samples/installation'
import { eventually } from '@myelin/testkit'
import type { BrowserContext, Page } from 'playwright-core'
import { ChatSite } from './site.ts'

const { values } = parseArgs({ options: { keep: { type: 'boolean', default: false } } })
assert.deepEqual(networkInterfaces(), {}, 'start it with: npm run lab -- chat')
// The names of the machines are files below /run, which end with this mount namespace.
execFileSync('mount', ['-t', 'tmpfs', 'tmpfs', '/run'])
const logs = mkdtempSync(join(tmpdir(), 'myelin-chat-'))
console.log(`the logs and screenshots are in ${logs}`)

await using opened = new AsyncDisposableStack()
const site = opened.use(
  new ChatSite(opened.use(await Installation.open({ hasOptional: false })), logs),
)
await site.start()
const owner = { after: (end: () => Promise<void>): void => opened.defer(end) } as never
const browser = await openBrowser(owner)
const first = await openTab(browser)
const review = Array.from({ length: 20 }, (_, at) => `Line ${at + 1} is fine.`).join(' ')
let whole: string | undefined
let second = first

await turn('a reload and a second tab', async () => {
  await shows(first, 'Line 2 is')
  await first.reload()
  second = await openTab(browser)
})

await turn('a sleep', async () => {
  await shows(first, 'Line 2 is')
  const control = await browser.newCDPSession(first)
  await control.send('Debugger.enable')
  await control.send('Debugger.pause')
  site.forgetConnections()
  await sleep(6000)
  await control.detach()
  await second.reload()
})

await turn('kills during the tool and during the answer', async () => {
  for (const text of ['Line 2 is', 'The reviewer has read']) {
    await shows(first, text)
    await site.server.kill()
    await site.server.start().printed(/serving/)
  }
})

await send('publish the news')
await second.getByRole('button', { name: 'Approve' }).waitFor()
await first.screenshot({ path: join(logs, 'approval.png'), fullPage: true })
assert.deepEqual(site.lines('server', 'published'), [])
await second.getByRole('button', { name: 'Approve' }).click()
await shows(first, 'That is settled.')
assert.deepEqual(site.lines('server', 'published'), ['published: publish the news'])
console.log('an approval in the other tab: the tool has run once')

await send('a stop')
await shows(first, 'Line 2 is')
const stopMs = performance.now()
await first.getByRole('button', { name: 'Stop' }).dispatchEvent('click')
await eventually(() => site.lines('reviewer', 'the reviewer').length === 4, { everyMs: 10 })
const tookMs = Math.round(performance.now() - stopMs)
console.log(`a stop: ${site.lines('reviewer', 'the reviewer').at(-1)} of 20, after ${tookMs} ms`)
await first.screenshot({ path: join(logs, 'stop.png'), fullPage: true })

const stranger = await openTab(await openBrowser(owner))
assert.equal(await stranger.locator('article').count(), 0)
await stranger.screenshot({ path: join(logs, 'stranger.png') })
console.log('a second visitor: the conversation is empty')
assert.ok(tookMs < 1000, 'the stop has taken over a second')
if (!values.keep) rmSync(logs, { recursive: true })

async function openTab(of: BrowserContext): Promise<Page> {
  const page = await of.newPage()
  page.setDefaultTimeout(90_000)
  page.on('pageerror', (error) => console.error(error))
  await page.goto('http://localhost:5173')
  await page.getByLabel('Message').waitFor()
  return page
}

async function send(text: string): Promise<void> {
  await first.getByLabel('Message').fill(text)
  await first.getByRole('button', { name: 'Send' }).click()
  await first.locator('.user', { hasText: text }).waitFor()
}

async function shows(page: Page, text: string): Promise<void> {
  await page.locator('article').last().filter({ hasText: text }).waitFor()
}

/** Asks while `trouble` happens, and checks the answer in both tabs. */
async function turn(name: string, trouble: () => Promise<void>): Promise<void> {
  const counts = (): number[] =>
    [
      site.lines('server', 'the model has said: I will ask'),
      site.lines('reviewer', 'the reviewer has ended'),
      site.lines('server', 'the model has said: The reviewer'),
    ].map(({ length }) => length)
  const before = counts()
  await send(name)
  await trouble()
  for (const page of [first, second]) {
    await shows(page, 'That is all.')
    await page.getByRole('button', { name: 'Send', disabled: false }).waitFor()
    const answer = await page.locator('article').last().innerText()
    whole ??= answer
    assert.ok(answer === whole && answer.includes(review), answer)
    assert.equal(await page.locator('article').count(), 2 * (before[0] ?? 0) + 2)
  }
  assert.deepEqual(
    counts(),
    before.map((count) => count + 1),
  )
  await first.screenshot({ path: join(logs, `${name.replaceAll(' ', '-')}.png`), fullPage: true })
  console.log(`${name}: the answer is whole, and each call has run once`)
}
