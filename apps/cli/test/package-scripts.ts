// Node.js runs the files of a start as scripts, with code that an earlier run has compiled, and never as modules too.

import assert from 'node:assert/strict'
import { readdirSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { packageEnvironment } from '@myelin/fixtures/package/package-folder'
import { runTool } from '@myelin/testkit'

const program = `
import { registerHooks } from 'node:module'

const urls = []
registerHooks({ load: (url, context, next) => (urls.push(url), next(url, context)) })
const { createAgent, MyelinError } = await import('myelin')
const { FabricError } = await import('myelin/fabric')

await using hand = await createAgent({ name: 'hand', listen: ['/ip4/127.0.0.1/tcp/0'] })
await using boss = await createAgent({ name: 'boss' })
await boss.join(await hand.invite({ roles: ['member'] }), { roles: ['member'] })
const errors = [
  await boss.send('nobody', 'json', 0).catch((error) => error),
  await boss.jobs.submit('no queue').catch((error) => error),
]
console.log(JSON.stringify({
  isShared: errors[0] instanceof FabricError && errors.every((one) => one instanceof MyelinError),
  modules: urls.filter((url) => /\\/start-[^/]*(?<!\\.run)\\.mjs$/.test(url)),
}))
`

/** `folder` is a project in which the package is installed. */
export async function checkScripts(folder: string): Promise<void> {
  writeFileSync(join(folder, 'scripts.js'), program)
  const caches = join(folder, 'compiled')
  const cache = join(caches, 'myelin-scripts')
  const environment = { ...packageEnvironment, NODE_COMPILE_CACHE: caches, NODE_V8_COVERAGE: '' }
  const run = async (): Promise<number[]> => {
    const { stdout, stderr } = await runTool(process.execPath, ['scripts.js'], {
      cwd: folder,
      environment,
    })
    assert.equal(stdout.trim(), '{"isShared":true,"modules":[]}', stderr)
    if (process.platform === 'win32') return []
    assert.notDeepEqual(readdirSync(cache), [])
    return readdirSync(cache).map((name) => statSync(join(cache, name)).mtimeMs)
  }
  assert.deepEqual(await run(), await run(), 'the second run has refused the compiled code')
}
