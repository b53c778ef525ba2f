// Lists the files that execute code in one warm call, at both ends, by V8's precise coverage. Two agents with homes run in this
// process and talk over TCP. A mail counts until its receipt has arrived and its handler has run.
//
//   npm run lab -- path-files [mail | request | send] [--functions]

import { mkdtempSync, rmSync } from 'node:fs'
import { Session } from 'node:inspector/promises'
import { tmpdir } from 'node:os'
import { join, relative, resolve } from 'node:path'
import { setImmediate as turn } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { parseArgs } from 'node:util'

const root = resolve(import.meta.dirname, '../..')
const warmCalls = 20
/** Timers and repeated checks run in some calls, so the call with the median count is shown. */
const countedCalls = 9

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { functions: { type: 'boolean' } },
})
const inspector = new Session()
inspector.connect()
await inspector.post('Profiler.enable')
await inspector.post('Profiler.startPreciseCoverage', { callCount: true })
// V8 counts only the functions that it compiles from here on.
const { createAgent } = await import('@myelin/node')

await using opened = new AsyncDisposableStack()
const folder = mkdtempSync(join(tmpdir(), 'myelin-path-'))
opened.defer(() => rmSync(folder, { recursive: true, force: true }))
const listen = ['/ip4/127.0.0.1/tcp/0']
const bob = opened.use(await createAgent({ name: 'bob', home: join(folder, 'bob'), listen }))
const alice = opened.use(await createAgent({ name: 'alice', home: join(folder, 'alice') }))
await alice.join(await bob.invite({ roles: ['member'] }), { roles: ['member'] })
let handled = Promise.withResolvers<void>()
bob.handle('json', () => {
  handled.resolve()
  return { isRead: true }
})

const question = { role: 'user', content: 'Why do neurons need myelin? '.repeat(36) }
const calls: Readonly<Record<string, () => Promise<unknown>>> = {
  mail: () => alice.mail.send('bob', 'json', question),
  request: () => alice.request('bob', 'json', question),
  send: () => alice.send('bob', 'json', question),
}
const [name = 'mail'] = positionals
const call = calls[name]
if (call === undefined) throw new Error(`name one of: ${Object.keys(calls).join(', ')}`)

const runs: Map<string, string[]>[] = []
for (let i = 0; i < warmCalls + countedCalls; i += 1) {
  handled = Promise.withResolvers()
  await takeFiles()
  await Promise.all([call(), handled.promise])
  await turn()
  if (i >= warmCalls) runs.push(await takeFiles())
}
const files = runs.toSorted((one, other) => one.size - other.size)[countedCalls >> 1] ?? []
const paths = [...files].toSorted(([one], [other]) => one.localeCompare(other))
for (const [path, functions] of paths)
  console.log(values.functions ? `${path}: ${functions.join(', ')}` : path)
const packages = new Set(paths.map(([path]) => path.split('/')[1]))
console.log(`${name}: ${paths.length} files in ${packages.size} packages`)

/** By each source of the product that has run since the last call, its functions and their counts. */
async function takeFiles(): Promise<Map<string, string[]>> {
  const { result } = await inspector.post('Profiler.takePreciseCoverage')
  const found = new Map<string, string[]>()
  for (const { url, functions } of result) {
    const path = url.startsWith('file:') ? relative(root, fileURLToPath(url)) : ''
    const called = functions.flatMap(({ functionName, ranges: [whole] }) =>
      whole?.count ? `${functionName || '(unnamed)'} ${whole.count}` : [],
    )
    if (/^(?!node_modules)[^/]+\/[^/]+\/src\//.test(path) && called.length > 0)
      found.set(path, called)
  }
  return found
}
