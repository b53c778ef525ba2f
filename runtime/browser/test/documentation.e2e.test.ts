// The program and the page of docs/guides/web-pages.md do what the text says.

import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { createInterface } from 'node:readline'
import { test } from 'node:test'
import { freePort } from '@myelin/testkit'
import { bundleBrowser } from '../../../scripts/bundle-browser.ts'
import { inChromium, openBrowser } from './browser-scene.ts'

const root = resolve(import.meta.dirname, '../../..')

test('the first page of the documentation shows the answer, also when it is loaded again', {
  ...inChromium,
  tags: ['slow'],
}, async (t) => {
  // Within the repository, `myelin` is the package that is being made.
  const folder = join(root, 'dist', `first-page-${process.pid}`)
  mkdirSync(folder, { recursive: true })
  t.after(() => rmSync(folder, { recursive: true, force: true }))
  const text = readFileSync(join(root, 'docs/guides/web-pages.md'), 'utf8')
  const [program = '', page = ''] = ['ts', 'html'].map(
    (kind) => text.split(`\`\`\`${kind}\n`)[1]?.split('```')[0],
  )
  await bundleBrowser(join(folder, 'browser.mjs'))
  const ports = { '8080': await freePort(), '4682': await freePort() }
  const tried = program
    .replace(/\b(?:8080|4682)\b/g, (port) => String(ports[port as '8080' | '4682']))
    .replace("import.meta.resolve('myelin/browser')", "import.meta.resolve('./browser.mjs')")
  writeFileSync(join(folder, 'desk.mjs'), tried)
  writeFileSync(join(folder, 'page.html'), page)
  const words = ['--conditions=@myelin/source', 'desk.mjs']
  const desk = spawn(process.execPath, words, {
    cwd: folder,
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  const closed = once(desk, 'close')
  t.after(async () => {
    desk.kill('SIGKILL')
    await closed
  })
  const [link] = await Promise.race([once(createInterface({ input: desk.stdout }), 'line'), closed])
  assert.equal(typeof link, 'string', 'the program has ended without a link')
  const tab = await (await openBrowser(t)).newPage()
  await tab.goto(link)
  await tab.getByText('A good morning to you too').waitFor()
  await tab.reload()
  await tab.getByText('A good morning to you too').waitFor()
  assert.match(link, /^http:\/\/localhost:\d+\/#/)
})
