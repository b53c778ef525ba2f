// How fast an agent in Chromium is:
//
//   node --conditions=@myelin/source runtime/browser/bench/page.bench.ts
//
// Times of the processor are those of the page's main thread, which other programs do not change.

import type { BrowserContext, Page } from 'playwright-core'
import { inPage, openAgent, openBrowser, openPage, openSite } from '../test/browser-scene.ts'

const ends: (() => unknown)[] = []
const owner = { after: (end: () => unknown) => void ends.unshift(end) }

const browser = await openBrowser(owner)
await ciphers(browser)
const site = await openSite(owner)
const agent = await openAgent(owner, site)
agent.handle('echo', ({ payload }) => payload)
for (let i = 0; i < 5; i += 1) await firstHandshake(browser)
await requests(browser)
for (const end of ends) await end()

async function ciphers(context: BrowserContext): Promise<void> {
  const page = await openPage(context, await openSite(owner, 'runtime/browser/bench/engines.ts'))
  const lines = await inPage<string[]>(
    page,
    {},
    `const [key, nonce, ad] = [32, 12, 10].map((length) => new Uint8Array(length))
    const median = (values) => values.sort((a, b) => a - b)[values.length >> 1]
    const measure = (run, calls) => median(Array.from({ length: 9 }, () => {
      const startMs = performance.now()
      for (let i = 0; i < calls; i += 1) run()
      return ((performance.now() - startMs) * 1000) / calls
    }))
    return [64, 1024, 16384, 65536].map((length) => {
      const target = new Uint8Array(length + 16)
      const plaintext = new Uint8Array(length)
      const calls = Math.ceil(2e6 / (length + 500))
      const of = Object.values(myelin.engines).map((engine) => {
        const seal = () => engine.sealInto(key, nonce, plaintext, ad, target, 0)
        const open = () => engine.open(key, nonce, target, ad)
        return measure(seal, calls).toFixed(1) + ' / ' + measure(open, calls).toFixed(1)
      })
      return length + ' B: WebAssembly ' + of[0] + ' us, JavaScript ' + of[1] + ' us'
    })`,
  )
  console.log(`seal / open, ChaCha20-Poly1305\n${lines.join('\n')}`)
}

async function firstHandshake(context: BrowserContext): Promise<void> {
  const page = await openPage(context, site)
  const processorMs = await processorOf(page)
  await inPage(page, {}, 'window.agent = await myelin.createAgent()')
  const createdMs = await processorMs()
  const wallMs = await inPage<number>(
    page,
    { token: await agent.invite() },
    `const startMs = performance.now()
    await agent.join(token)
    return performance.now() - startMs`,
  )
  const joinedMs = (await processorMs()) - createdMs
  const [created, joined, wall] = [createdMs, joinedMs, wallMs].map(Math.round)
  console.log(
    `new page: createAgent ${created} ms, first handshake ${joined} ms of the processor, ${wall} ms by the clock`,
  )
  await page.close()
}

async function processorOf(page: Page): Promise<() => Promise<number>> {
  const session = await page.context().newCDPSession(page)
  await session.send('Performance.enable', { timeDomain: 'threadTicks' })
  const read = async () => {
    const { metrics } = await session.send('Performance.getMetrics')
    return 1000 * (metrics.find(({ name }) => name === 'TaskDuration')?.value ?? 0)
  }
  const startMs = await read()
  return async () => (await read()) - startMs
}

async function requests(context: BrowserContext): Promise<void> {
  const { medianMs, perSecond } = await inPage<{ medianMs: number; perSecond: number }>(
    await openPage(context, site),
    { token: await agent.invite() },
    `const agent = await myelin.createAgent()
    const peer = await agent.join(token)
    const payload = new Uint8Array(1024)
    const times = []
    for (let i = 0; i < 300; i += 1) {
      const startMs = performance.now()
      await agent.request(peer, 'echo', payload)
      times.push(performance.now() - startMs)
    }
    const startMs = performance.now()
    for (let i = 0; i < 100; i += 1)
      await Promise.all(Array.from({ length: 100 }, () => agent.request(peer, 'echo', payload)))
    const perSecond = 10_000_000 / (performance.now() - startMs)
    return { medianMs: times.sort((a, b) => a - b)[150], perSecond }`,
  )
  console.log(
    `1 KiB requests: ${medianMs.toFixed(2)} ms one at a time, ${Math.round(perSecond)} a second by hundreds`,
  )
}
