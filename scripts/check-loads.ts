// Fails unless docs/reference/plain-agent.txt lists what a program loads of the built package to run an agent without
// settings, so that growth shows in a diff. Some limits hold whatever the list says. It also fails if the modules for Node.js
// contain a dependency of the package, because an update of it would leave the running copy unchanged.
//
//   node scripts/check-loads.ts            checks
//   node scripts/check-loads.ts --write    renews the list

import { execFileSync } from 'node:child_process'
import { readFileSync, statSync, writeFileSync } from 'node:fs'
import { basename, dirname, join, relative, resolve, sep } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { bundleEntries } from './bundle.ts'
import { growthFault } from './sizes.ts'

const root = resolve(import.meta.dirname, '..')
const folder = join(root, 'dist', 'loads')
const list = 'docs/reference/plain-agent.txt'
const header = `# The folders and packages of which an agent without settings loads code.
# Renew: node scripts/check-loads.ts --write`
/** An agent that does not use them loads nothing of these. */
const unwanted = /^(?:authority|consensus|privacy)\b/

const program = `
  import { registerHooks } from 'node:module'
  const urls = []
  registerHooks({ load: (url, context, next) => (urls.push(url), next(url, context)) })
  const { createAgent } = await import(${JSON.stringify(pathToFileURL(join(folder, 'create-agent.mjs')))})
  await (await createAgent({ name: 'plain', listen: ['/ip4/127.0.0.1/tcp/0'] })).close()
  console.log(JSON.stringify(urls.filter((url) => url.startsWith('file:'))))`

const chunks = await bundleEntries(folder)
const printed = execFileSync(process.execPath, ['--input-type=module', '--eval', program])
const files = (JSON.parse(printed.toString()) as string[]).map((url) => fileURLToPath(url))
const bytes = files.reduce((sum, file) => sum + statSync(file).size, 0)
const growth = growthFault('the code that a plain agent loads', bytes)
const modules = files.flatMap(
  (file) => (dirname(file) === folder && chunks.get(basename(file))) || file,
)
const places = [...new Set(modules.filter((one) => !one.startsWith('\0')).map(placeOf))].sort()
const contained = new Set([...chunks.values()].flat().map(placeOf))
const { dependencies } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as {
  readonly dependencies: Readonly<Record<string, string>>
}

const text = `${[header, ...places].join('\n')}\n`
if (process.argv.includes('--write')) writeFileSync(join(root, list), text)
const kept = readFileSync(join(root, list), 'utf8').split('\n')
const changes = [
  ...places.filter((place) => !kept.includes(place)).map((place) => `new: ${place}`),
  ...kept.filter((line) => !text.split('\n').includes(line)).map((line) => `gone: ${line}`),
]
const faults = [
  ...changes,
  ...(changes.length > 0 ? ['if that is intended, run node scripts/check-loads.ts --write'] : []),
  ...places
    .filter((place) => unwanted.test(place))
    .map((place) => `a plain agent must not load ${place}`),
  ...Object.keys(dependencies)
    .filter((name) => contained.has(`npm:${name}`))
    .map((name) => `${name} is a dependency, so scripts/bundle.ts must leave it external`),
  ...(growth === undefined ? [] : [growth]),
]
for (const fault of faults) console.error(`loads: ${fault}`)
if (faults.length > 0) process.exit(1)
console.log(`loads: a plain agent loads ${Math.ceil(bytes / 1000)} kB in ${files.length} files`)

/** `fabric/mailbox` for a source, and `npm:name` for a package of others. */
function placeOf(path: string): string {
  const steps = relative(root, path).split(sep)
  const at = steps.lastIndexOf('node_modules')
  if (at < 0) return [steps[1], ...steps.slice(3, -1)].join('/')
  return `npm:${steps.slice(at + 1, at + (steps[at + 1]?.startsWith('@') ? 3 : 2)).join('/')}`
}
