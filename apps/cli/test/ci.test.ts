import assert from 'node:assert/strict'
import { once } from 'node:events'
import { globSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { runTool, skipWithoutTool, verifies } from '@myelin/testkit'
import { goals } from '../../../scripts/coverage-goals.ts'
import { dependencyFaults } from '../../../scripts/dependency-policy.ts'
import { stages } from '../../../scripts/long/stages.ts'
import type { Lock } from '../src/sbom/bill-of-materials.ts'

const root = join(import.meta.dirname, '../../..')
const { packages } = JSON.parse(readFileSync(join(root, 'package-lock.json'), 'utf8')) as {
  readonly packages: Lock
}
const longCommands = Object.values(stages).map((one) =>
  'command' in one ? one.command.join(' ') : '',
)

test('what we depend on keeps the policy, and what would break it is named', () => {
  verifies('R152')
  assert.deepEqual(dependencyFaults(packages, ['node', 'webgpu']), [])
  assert.ok(longCommands.includes('npm run -s lab -- dependencies'), 'the long checks look')
  const integrity = 'sha512-AAAA'
  const faults = dependencyFaults(
    {
      'node_modules/free': { version: '1.0.0', license: '(MIT OR GPL-3.0-only)', integrity },
      'node_modules/copyleft': { version: '1.0.0', license: 'MIT AND GPL-3.0-only', integrity },
      'node_modules/a/node_modules/builds': {
        version: '2.0.0',
        license: 'ISC',
        hasInstallScript: true,
      },
    },
    [],
  )
  assert.deepEqual(faults, [
    'copyleft 1.0.0 has the licence MIT AND GPL-3.0-only',
    'builds 2.0.0 runs a script when it is installed',
    'builds 2.0.0 has no SHA-512',
  ])
})

/** Runs `npm run lab -- dependencies` where the registry knows this of packages. */
async function dependencies(t: TestContext, advisories: object) {
  const registry = createServer(({ method, url = '' }, response) => {
    // Asked for a package, it names the version that we have.
    const name = decodeURIComponent(url.slice(1))
    const version = packages[`node_modules/${name}`]?.version ?? '0.0.0'
    const known = { name, versions: { [version]: { name, version } } }
    response.end(JSON.stringify(method === 'POST' ? advisories : known))
  }).listen(0, '127.0.0.1')
  const folder = mkdtempSync(join(tmpdir(), 'myelin-dependencies-'))
  t.after(() => {
    registry.close()
    rmSync(folder, { recursive: true })
  })
  await once(registry, 'listening')
  const { port } = registry.address() as AddressInfo
  const environment = {
    npm_config_registry: `http://127.0.0.1:${port}/`,
    npm_config_cache: join(folder, 'cache'),
  }
  const sbom = join(folder, 'sbom.spdx.json')
  const program = join(root, 'scripts/dependencies.ts')
  const words = ['--conditions=@myelin/source', program, '--sbom', sbom]
  return { ...(await runTool(process.execPath, words, { environment })), sbom }
}

test('CI asks whether weaknesses are known of what we depend on, and fails on a grave one', {
  tags: ['slow'],
}, async (t) => {
  verifies('R152')
  const weakness = {
    id: 1,
    url: 'https://example.org/1',
    title: 'Reads too far',
    severity: 'high',
    vulnerable_versions: '*',
    cwe: [],
    cvss: { score: 8, vectorString: null },
  }
  const warned = await dependencies(t, { ws: [weakness] })
  assert.equal(warned.code, 1, warned.stdout)
  assert.match(warned.stderr, /npm audit knows weaknesses of ws;/)
  const fine = await dependencies(t, {})
  assert.equal(fine.code, 0, fine.stderr)
  assert.doesNotMatch(fine.stdout, /not looked at/)
})

test('CI writes a bill of materials in valid SPDX 2.3', {
  tags: ['slow'],
  skip: skipWithoutTool('pyspdxtools'),
}, async (t) => {
  verifies('R152')
  const { sbom } = await dependencies(t, {})
  const names = JSON.parse(readFileSync(sbom, 'utf8')).packages.map(
    (one: { readonly name: string }) => one.name,
  )
  for (const name of ['@myelin/node', 'ws', 'ts-mls']) assert.ok(names.includes(name), name)
  assert.ok(!names.includes('typescript'))
  const { code, stdout, stderr } = await runTool('pyspdxtools', ['--infile', sbom])
  assert.equal(code, 0, stdout + stderr)
})

test('to import a package does nothing, so that bundlers may leave out what is not used', {
  tags: ['slow'],
}, async () => {
  verifies('R156')
  const paths = globSync('{packages,features,integrations,runtime}/*/package.json', { cwd: root })
  assert.ok(paths.length > 15)
  for (const path of paths)
    assert.equal(JSON.parse(readFileSync(join(root, path), 'utf8')).sideEffects, false, path)
  const program = `
    const state = () => [process.eventNames(), Object.getOwnPropertyNames(globalThis)].map(String)
    const before = state()
    for (const path of process.argv.slice(1)) await import(path)
    console.log(JSON.stringify([before, state()]))`
  const indexes = paths.map((path) => join(root, path, '../src/index.ts'))
  const words = ['--conditions=@myelin/source', '--input-type=module', '-e', program, ...indexes]
  // It ends by itself: nothing was opened that would keep it.
  const { stdout, stderr } = await runTool(process.execPath, words)
  const [before, after] = JSON.parse(stdout || '[]')
  assert.deepEqual(after, before, stderr)
})

test('CI measures what tests cover: all of the packets, most of what else is critical', () => {
  const stage = stages['core-coverage']
  assert.ok(stage && 'takes' in stage && stage.takes('apps/cli/test/coverage.e2e.test.ts', false))
  const linesOf = (name: string) => goals[name]?.lines ?? 0
  assert.equal(linesOf('wire'), 100)
  assert.ok(linesOf('transport') > 90 && linesOf('base') >= 95)
  assert.ok(linesOf('crypto') >= 98)
})
