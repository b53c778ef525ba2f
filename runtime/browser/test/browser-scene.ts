// A page in Debian's Chromium, with an agent of this machine to talk to.

import { mkdtempSync, rmSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { TestContext } from 'node:test'
import { type CreateAgentOptions, createAgent, type NodeAgent } from '@myelin/node'
import type { BrowserContext, Page } from 'playwright-core'
import { bundleBrowser } from '../../../scripts/bundle-browser.ts'

export { inChromium, openBrowser } from '@myelin/fixtures/browser/chromium'

export interface Site {
  /** The origin of its pages. */
  readonly origin: string
}

type Owner = Pick<TestContext, 'after'>

/** Serves an empty page and a module, which is `myelin/browser` unless `entry` names another. */
export async function openSite(t: Owner, entry?: string): Promise<Site> {
  const folder = mkdtempSync(join(tmpdir(), 'myelin-site-'))
  t.after(() => rmSync(folder, { recursive: true, force: true }))
  const { code } = await bundleBrowser(join(folder, 'myelin.mjs'), entry)
  return await serveModules(t, new Map([['/myelin.mjs', code]]))
}

/** Serves modules by their paths, and an empty page at any other path. */
export async function serveModules(t: Owner, modules: ReadonlyMap<string, string>): Promise<Site> {
  const server = createServer(({ url = '' }, response) => {
    const module = modules.get(url)
    response
      .setHeader('content-type', module ? 'text/javascript' : 'text/html')
      .end(module ?? '<!doctype html><title>Agent</title>')
  })
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  t.after(() => {
    server.closeAllConnections()
    server.close()
  })
  return { origin: `http://127.0.0.1:${(server.address() as AddressInfo).port}` }
}

/** An agent that takes pages of the site. */
export async function openAgent(
  t: Owner,
  site: Site,
  options: CreateAgentOptions = {},
): Promise<NodeAgent> {
  const agent = await createAgent({
    name: 'local',
    listen: ['/ip4/127.0.0.1/tcp/0/ws'],
    websocket: { origins: [site.origin] },
    ...options,
  })
  t.after(() => agent.close({ drainMs: 0 }))
  return agent
}

/** Opens a page of the site, with the exports of the module as `myelin`. */
export async function openPage(browser: BrowserContext, site: Site): Promise<Page> {
  const page = await browser.newPage()
  page.on('pageerror', (error) => console.error(error))
  await page.goto(site.origin)
  await page.evaluate("import('/myelin.mjs').then((module) => { window.myelin = module })")
  return page
}

/** Runs the body of an async function in a page, with `values` by their names. */
export async function inPage<Result>(
  page: Page,
  values: Readonly<Record<string, string | number>>,
  body: string,
): Promise<Result> {
  const script = `(async ({ ${Object.keys(values)} }) => { ${body} })(${JSON.stringify(values)})`
  return (await page.evaluate(script)) as Result
}
