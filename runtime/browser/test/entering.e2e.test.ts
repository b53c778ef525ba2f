// Joins and visits of a page, through reloads, restarts and sleeps.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { after, before, type TestContext, test } from 'node:test'
import type { NodeAgent } from '@myelin/node'
import { eventually } from '@myelin/testkit'
import type { BrowserContext } from 'playwright-core'
import {
  inChromium,
  inPage,
  openAgent,
  openBrowser,
  openPage,
  openSite,
  type Site,
} from './browser-scene.ts'

const ends: (() => unknown)[] = []
let site: Site
let browser: BrowserContext

before(async () => {
  if (inChromium.skip !== false) return
  const t = { after: (end: () => unknown) => void ends.unshift(end) }
  site = await openSite(t)
  browser = await openBrowser(t)
})

after(async () => {
  for (const end of ends) await end()
})

/** A link to the agent that can lose the agent's answer to a join, and forget its connections. */
async function openLink(t: TestContext, agent: NodeAgent) {
  const sockets = new Set<Socket>()
  const server = createServer((near) => {
    const far = connect(Number(agent.addresses[0]?.split('/')[4]), '127.0.0.1')
    near.pipe(far)
    far.on('data', (data) => {
      if (!(link.isSilent && agent.trust.size > 0)) near.write(data)
    })
    for (const socket of [near, far]) sockets.add(socket.on('error', () => {}))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.after(() => {
    for (const socket of sockets) socket.destroy()
    server.close()
  })
  const link = {
    addresses: [`/ip4/127.0.0.1/tcp/${(server.address() as AddressInfo).port}/ws`],
    isSilent: false,
    forget: () => {
      for (const socket of sockets) socket.unpipe().pause()
    },
  }
  return link
}

test(
  'a page that is reloaded while it joins has stored nothing, and its link goes on working',
  inChromium,
  async (t) => {
    const agent = await openAgent(t, site)
    agent.handle('json', () => 'hello')
    const link = await openLink(t, agent)
    const token = await agent.invite({ addresses: link.addresses })
    const load = `const agent = await myelin.createAgent({ home: 'reloaded' })
    const known = agent.trust.list().length
    return [known, (await agent.request(await agent.join(token), 'json', '')).payload]`
    link.isSilent = true
    const first = await openPage(browser, site)
    inPage(first, { token }, load).catch(() => {})
    await eventually(() => agent.trust.size === 1)
    await first.close()
    link.isSilent = false
    for (const known of [0, 1]) {
      await using page = await openPage(browser, site)
      assert.deepEqual(await inPage(page, { token }, load), [known, 'hello'])
    }
  },
)

test(
  'a page with a wrong clock visits as its user, renews that, and ends with the login',
  inChromium,
  async (t) => {
    const agent = await openAgent(t, site)
    agent.handle('json', ({ from }) => agent.security.userOf(from))
    await using page = await openPage(browser, site)
    await inPage(page, {}, 'const { now } = Date; Date.now = () => now() + 3_600_000')
    let user: string | undefined
    let logins = 0
    await page.route('**/login', async (route) => {
      logins += 1
      const headers = { date: new Date().toUTCString() }
      await route.fulfill(
        user
          ? {
              headers,
              body: await agent.invite({ user, lifetimeMs: user === 'ada' ? 4000 : 3_600_000 }),
            }
          : { status: 401 },
      )
    })
    const visit = `window.agent = await myelin.createAgent(); window.at = await agent.visit('/login')`
    const who = () =>
      inPage(page, {}, `return (await agent.request(at, 'json', '')).payload`).catch(() => {})
    await assert.rejects(inPage(page, {}, visit), /has answered 401/)
    user = 'ada'
    await inPage(page, {}, visit)
    await eventually(() => logins >= 5)
    assert.equal(await who(), 'ada')
    user = 'ben'
    await eventually(async () => (await who()) === 'ben')
    user = undefined
    await inPage(page, {}, "setInterval(() => dispatchEvent(new Event('focus')), 100)")
    await eventually(() => agent.peers().length === 0)
    assert.equal(await who(), undefined)
  },
)

test(
  'after a sleep, a page replaces a connection that the network has forgotten',
  inChromium,
  async (t) => {
    const agent = await openAgent(t, site)
    const link = await openLink(t, agent)
    await using page = await openPage(browser, site)
    await inPage(
      page,
      { token: await agent.invite({ addresses: link.addresses }) },
      `const agent = await myelin.createAgent()
    await agent.join(token)
    window.ends = []
    agent.sessions.watch(({ kind, reason }) => ends.push(kind === 'disconnected' ? reason : kind))`,
    )
    link.forget()
    await inPage(page, {}, 'const { now } = Date; Date.now = () => now() + 4500')
    const events = () => inPage<string[]>(page, {}, 'return ends')
    await eventually(async () => (await events()).includes('connected'))
    assert.match((await events()).join(), /silent since this page has woken/)
  },
)
