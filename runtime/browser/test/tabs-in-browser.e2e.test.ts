// Tabs of a real browser share one agent, also when one of them closes, crashes or freezes.

import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, type TestContext, test } from 'node:test'
import { eventually } from '@myelin/testkit'
import type { BrowserContext, Page } from 'playwright-core'
import { bundleBrowser } from '../../../scripts/bundle-browser.ts'
import {
  inChromium,
  inPage,
  openAgent,
  openBrowser,
  openPage,
  type Site,
  serveModules,
} from './browser-scene.ts'

const ends: (() => unknown)[] = []
const options = { ...inChromium, tags: ['slow'] }
let site: Site
let browser: BrowserContext

before(async () => {
  if (inChromium.skip !== false) return
  const t = { after: (end: () => unknown) => void ends.unshift(end) }
  const folder = mkdtempSync(join(tmpdir(), 'myelin-tabs-'))
  t.after(() => rmSync(folder, { recursive: true, force: true }))
  const { code, others } = await bundleBrowser(join(folder, 'browser.mjs'))
  const modules = [
    ['browser.mjs', code],
    ['myelin.mjs', `export * from './browser.mjs'`],
    ...others,
  ]
  site = await serveModules(t, new Map(modules.map(([name, text = '']) => [`/${name}`, text])))
  browser = await openBrowser(t)
})

after(async () => {
  for (const end of ends) await end()
})

/** Each tab runs the same program. The first one holds the home. */
async function openTabs(t: TestContext, count: number) {
  const desk = await openAgent(t, site)
  desk.handle('json', ({ payload }) => payload)
  const token = await desk.invite({ roles: ['member'] })
  const tabs: Page[] = []
  const ids = new Set<string>()
  for (let i = 0; i < count; i += 1) {
    const tab = await openPage(browser, site)
    t.after(() => tab.close())
    const program = `const { jobs } = await import('/browser-jobs.mjs')
      window.agent = await myelin.createAgent({ home, features: [jobs] })
      window.desk = await agent.join(token, { roles: ['member'] })
      window.got = []
      agent.handle('json', async ({ payload }) => {
        got.push(payload)
        if (payload === 'slow' && i === 0) await new Promise(() => {})
        return i
      })
      await agent.topics.subscribe('news', ({ payload }) => got.push(payload)).ready
      return agent.id`
    ids.add(await inPage(tab, { home: t.name, token, i }, program))
    tabs.push(tab)
  }
  const [id = '', ...others] = ids
  assert.deepEqual(others, [])
  const answering = () =>
    desk.request(id, 'json', 0, { timeoutMs: 1000 }).then(
      ({ payload }) => payload,
      () => -1,
    )
  return { desk, tabs: tabs as [Page, Page, Page, Page], id, answering }
}

const got = (tab: Page, what: string) =>
  inPage<number>(tab, { what }, 'return got.filter((one) => one === what).length')
const asks = (tab: Page) =>
  inPage(tab, {}, `return (await agent.request(desk, 'json', true)).payload`).catch(() => false)

/** Returns the function that lets the tab run again. */
async function freeze(tab: Page): Promise<() => Promise<unknown>> {
  const session = await browser.newCDPSession(tab)
  await session.send('Debugger.enable')
  const paused = new Promise((resolve) => session.once('Debugger.paused', resolve))
  await session.send('Debugger.pause')
  await paused
  return () => session.send('Debugger.resume')
}

test(
  'tabs share one agent, which goes on when its tab closes, reloads or crashes',
  options,
  async (t) => {
    const { desk, tabs, id, answering } = await openTabs(t, 4)
    const [first, second, third, last] = tabs
    const gate = Promise.withResolvers<void>()
    desk.jobs.work('shout', ({ input }) => gate.promise.then(() => String(input).toUpperCase()))
    const submit = `const shout = myelin.contract({ name: 'shout' })
    window.result = (await agent.jobs.submit(shout, 'hello')).result()`
    await inPage(last, {}, submit)
    const read = desk.mail.send(id, 'json', 'slow', { receipt: 'read' })
    await eventually(async () => (await got(first, 'slow')) === 1)
    await first.close()
    await read
    assert.equal(await got(second, 'slow'), 1)
    await second.reload()
    await eventually(async () => (await answering()) === 2)
    ;(await browser.newCDPSession(third)).send('Page.crash').catch(() => {})
    await eventually(async () => (await answering()) === 3)
    await desk.topics.publish('news', 'news', { type: 'json' })
    gate.resolve()
    assert.equal(await inPage(last, {}, 'return await result'), 'HELLO')
    await eventually(async () => (await got(last, 'news')) === 1)
    assert.equal(await got(last, 'slow'), 0)
  },
)

test('a tab takes the home from a frozen one, which follows it later', options, async (t) => {
  const { desk, tabs, id, answering } = await openTabs(t, 2)
  const [first, second] = tabs
  const thaw = await freeze(first)
  const read = desk.mail.send(id, 'json', 'mail', { receipt: 'read' })
  await eventually(() => asks(second))
  await read
  await thaw()
  await eventually(() => asks(first))
  await eventually(async () => (await answering()) === 1)
  assert.deepEqual([await got(first, 'mail'), await got(second, 'mail')], [0, 1])
  await second.close()
  await eventually(async () => (await answering()) === 0)
})

test(
  'a hidden holder keeps time by the other tabs, and drops one that is frozen',
  options,
  async (t) => {
    const { desk, tabs, id } = await openTabs(t, 3)
    const [first, second, third] = tabs
    await inPage(first, {}, 'window.setTimeout = () => 0')
    const handle = `agent.handle('echo', () => new Uint8Array([i])); await agent.sessions.ping(desk)`
    for (const i of [1, 2] as const) await inPage(tabs[i], { i }, handle)
    const answering = () =>
      desk.request(id, 'echo', new Uint8Array(1)).then(
        ({ payload }) => payload[0],
        () => -1,
      )
    assert.equal(await answering(), 1)
    const thaw = await freeze(second)
    await eventually(async () => (await answering()) === 2)
    await thaw()
    await third.close()
    await eventually(async () => (await answering()) === 1)
  },
)
