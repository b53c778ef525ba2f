// Builds the site of the manual. Its generator, VitePress, is installed in site/ at the first run, and only for this.

import { spawnSync } from 'node:child_process'
import {
  cpSync,
  existsSync,
  globSync,
  mkdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { deadLinks } from './site/dead-links.ts'
import { llmsText, navigationOf } from './site/navigation.ts'
import { gatherContent } from './site/pages.ts'
import { serveSite } from './site/server.ts'

const usage = `npm run docs                  builds the manual with search, the API pages and llms.txt into dist/site
npm run docs -- --serve       also serves it on this machine until you stop it
npm run docs -- --check       also tries its search and layout in Chromium; screenshots go into dist/site-screenshots
  --no-build     with --serve or --check: uses the site that was built last`

const root = resolve(import.meta.dirname, '..')
const generator = join(root, 'site')
const built = join(root, 'dist/site')
const words = process.argv.slice(2)

if (words.some((word) => !['--serve', '--check', '--no-build'].includes(word))) {
  console.error(usage)
  process.exit(words.includes('--help') ? 0 : 2)
}
if (!words.includes('--no-build') || !existsSync(join(built, 'llms.txt'))) build()
failOn([...deadLinks(built)])
console.log('docs: the site is in dist/site, without a dead link')
if (words.includes('--check')) failOn(await check())
if (words.includes('--serve')) console.log(`docs: open ${(await serveSite(built)).url}`)

function build(): void {
  installGenerator()
  const compiler = join(root, 'node_modules/typescript/bin/tsc')
  run(
    root,
    process.execPath,
    compiler,
    '-b',
    ...globSync('{packages,features,integrations,runtime}/*/tsconfig.json', { cwd: root }),
  )
  const { pages, files } = gatherContent(root)
  const gathered = join(generator, 'dist/pages')
  rmSync(gathered, { recursive: true, force: true })
  for (const [path, text] of pages) write(join(gathered, path), text)
  for (const path of files) cpSync(join(root, path), join(gathered, path))
  write(join(generator, 'dist/navigation.json'), JSON.stringify(navigationOf(pages)))
  run(generator, process.execPath, 'node_modules/vitepress/bin/vitepress.js', 'build')
  cpSync(gathered, built, { recursive: true })
  cpSync(join(generator, 'node_modules/mermaid/dist/mermaid.min.js'), join(built, 'mermaid.min.js'))
  write(join(built, 'llms.txt'), llmsText(pages))
}

/** Again only when the lock file has changed. */
function installGenerator(): void {
  const lock = readFileSync(join(generator, 'package-lock.json'), 'utf8')
  const installed = join(generator, 'node_modules/.installed-lock')
  if (existsSync(installed) && readFileSync(installed, 'utf8') === lock) return
  run(generator, 'npm', 'ci', '--prefix', '.', '--ignore-scripts')
  write(installed, lock)
}

async function check(): Promise<string[]> {
  const { checkInBrowser } = await import('./site/browser-check.ts')
  await using server = await serveSite(built)
  return await checkInBrowser(server.url, join(root, 'dist/site-screenshots'))
}

function run(cwd: string, program: string, ...rest: readonly string[]): void {
  const shell = program === 'npm' && process.platform === 'win32'
  const { status } = spawnSync(program, rest, { cwd, stdio: 'inherit', shell })
  if (status !== 0) failOn([`${[program, ...rest.slice(0, 2)].join(' ')} has failed`])
}

function write(path: string, text: string): void {
  mkdirSync(dirname(path), { recursive: true })
  writeFileSync(path, text)
}

function failOn(faults: readonly string[]): void {
  for (const fault of faults) console.error(`docs: ${fault}`)
  if (faults.length > 0) process.exit(1)
}
