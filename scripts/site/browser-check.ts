// Uses the built site in Chromium as a reader does: searches for each term, and opens pages in a wide window and on a phone.

import { existsSync, mkdirSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { chromium, type Page } from 'playwright-core'
import { searchTerms } from '../docs/search-terms.ts'

const widths = { wide: 1440, phone: 360 } as const
const looks = {
  front: '/',
  guide: '/docs/guides/state/consensus-clusters.html',
  api: '/docs/reference/api/myelin.html#createagent',
  diagram: '/ARCHITECTURE.html',
} as const

/** Prints each search with its first hit, leaves screenshots in the folder, and returns the faults. */
export async function checkInBrowser(url: string, screenshots: string): Promise<string[]> {
  const executablePath = (process.env.PATH ?? '')
    .split(delimiter)
    .map((folder) => join(folder, 'chromium'))
    .find(existsSync)
  if (executablePath === undefined)
    return ['there is no chromium on the PATH; run: npm run install:servers']
  // In containers and for root, Chromium's own sandbox does not start.
  const args = ['--no-sandbox', '--disable-dev-shm-usage']
  await using browser = await chromium.launch({ executablePath, args })
  const page = await browser.newPage({ baseURL: url })
  page.setDefaultTimeout(60_000)
  const faults: string[] = []
  page.on('pageerror', ({ message }) => faults.push(`${page.url()} fails: ${message}`))
  page.on('response', (one) => one.status() >= 400 && faults.push(`${one.url()} is missing`))
  mkdirSync(screenshots, { recursive: true })
  for (const [size, width] of Object.entries(widths)) {
    await page.setViewportSize({ width, height: 900 })
    for (const [name, path] of Object.entries(looks)) {
      await open(page, path)
      await page.evaluate(`document.querySelector('.diagram')?.scrollIntoView({ block: 'center' })`)
      if (Number(await page.evaluate('document.documentElement.scrollWidth')) > width)
        faults.push(`${path} is wider than ${width} px`)
      await page.screenshot({ path: join(screenshots, `${name}-${size}.png`) })
    }
    await firstHit(page, 'Byzantine')
    await page.screenshot({ path: join(screenshots, `search-${size}.png`) })
  }
  for (const [term, right] of Object.entries(searchTerms)) {
    const hit = await firstHit(page, term)
    console.log(`${term.padEnd(22)}${hit}`)
    if (!right.includes(hit.replace(/^\/(.*)\.html.*/, '$1.md')))
      faults.push(`a search for "${term}" leads to ${hit}, not to ${right.join(' or ')}`)
  }
  return faults
}

/** Waits until the scripts of the page have run, and its diagrams are drawn. */
async function open(page: Page, path: string): Promise<void> {
  await page.goto(path)
  await page.waitForFunction(
    `document.querySelector('#app').__vue_app__ && !document.querySelector('pre.diagram')`,
  )
}

/** From a new page with an empty search, so that no earlier result is taken for this one. */
async function firstHit(page: Page, term: string): Promise<string> {
  await page.evaluate('sessionStorage.clear()')
  await open(page, '/')
  await page.getByRole('button', { name: 'Search' }).click()
  await page.locator('#localsearch-input').fill(term)
  const first = page.locator('.VPLocalSearchBox').locator('a.result:has(mark), .no-results').first()
  await first.waitFor()
  return (await page.locator('a.result').count()) === 0
    ? 'nothing'
    : ((await page.locator('a.result').first().getAttribute('href')) ?? '')
}
