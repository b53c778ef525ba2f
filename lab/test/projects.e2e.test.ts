// The packed package in a project that has other versions of its optional packages: installed by npm and by pnpm, bundled
// by esbuild, and built into an application of Next.js.

import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, dirname, join, resolve } from 'node:path'
import { after, suite, test } from 'node:test'
import { packageEnvironment, packedPackage } from '@myelin/fixtures/package/package-folder'
import { eventually, freePort, patientMs, runTool } from '@myelin/testkit'
import { fromNpm } from '../../scripts/programs/versions.ts'
import { projectFiles, workResult } from './project-files.ts'

const root = resolve(import.meta.dirname, '../..')
const folder = mkdtempSync(join(tmpdir(), 'myelin-projects-'))
const timeoutMs = patientMs(280_000)
const programs = ['tools/node_modules/.bin', 'pnpm-home/bin'].map((path) => join(folder, path))
const environment = {
  PATH: [...programs, packageEnvironment.PATH].join(delimiter),
  PNPM_HOME: join(folder, 'pnpm-home'),
  NEXT_TELEMETRY_DISABLED: '1',
  npm_config_audit: 'false',
  npm_config_prefer_offline: 'true',
}
const present = (
  [
    '@opentelemetry/api',
    '@opentelemetry/resources',
    '@opentelemetry/sdk-trace-base',
    '@types/node',
    'next',
    'react',
    'react-dom',
  ] as const
).map(fromNpm)
const manual = readFileSync(join(root, 'docs/start/installation.md'), 'utf8')
const banner = /--banner:js=[^"]+/.exec(manual)?.[0] ?? ''
const asModule = ['--format=esm', '--out-extension:.js=.mjs']
let preparing: Promise<string> | undefined

after(() => remove(folder))

// One package manager works while the other waits for the registry, the disk or a collector that is not there.
suite('projects', { concurrency: true }, () => {
  suite('npm', { concurrency: false }, () => testProject('npm'))
  suite('pnpm', { concurrency: false }, () => {
    testProject('pnpm')
    testOtherLayouts()
  })
})

function testProject(manager: string): void {
  const project = join(folder, manager)
  const bin = (name: string) => join(project, 'node_modules/.bin', name)

  test(`${manager} installs it beside @types/node 22 and OpenTelemetry 2`, async () => {
    const tarball = await prepare()
    lay(project, projectFiles)
    await run(project, manager, 'add', '--save-exact', ...present)
    await run(project, manager, 'add', tarball)
    assert.equal(await run(project, 'node', 'traced.js'), `${workResult} true`)
    await run(project, join(root, 'node_modules/.bin/tsc'), '-p', 'types', '--checkers', '1')
  })

  test(`a bundle of esbuild needs no externals, and runs alone (${manager})`, async () => {
    assert.equal(await runBundled(project, 'plain', asModule), workResult)
    for (const flags of [[], [...asModule, banner, '--splitting', '--minify']])
      assert.equal(await runBundled(project, 'traced', flags), `${workResult} true`)
    assert.match(await runBundled(project, 'libp2p', []), /^LIBP2P_PACKAGE this needs the package/)
  })

  test(`a route of a built Next.js application answers a request (${manager})`, async () => {
    await run(project, bin('next'), 'build')
    const port = String(await freePort())
    const options = { cwd: project, env: environment, timeout: timeoutMs }
    const server = spawn(bin('next'), ['start', '-H', '127.0.0.1', '-p', port], options)
    const ended = once(server, 'exit')
    let said = ''
    for (const stream of [server.stdout, server.stderr]) stream.on('data', (text) => (said += text))
    try {
      await eventually(() => said.includes('Ready'))
      assert.equal(await (await fetch(`http://127.0.0.1:${port}/ask`)).text(), workResult, said)
    } finally {
      server.kill('SIGKILL')
      await ended
    }
  })

  test(`a part names what it lacks, and is installed beside OpenTelemetry 2 (${manager})`, async (t) => {
    t.after(() => remove(project))
    const trace = async () => run(project, 'node', 'collector.js', String(await freePort()))
    assert.match(
      await trace(),
      /^NODE_CONFIGURATION .*needs the package @opentelemetry\/.*myelin install traces$/,
    )
    await run(project, bin('myelin'), 'install', 'traces')
    assert.equal(await trace(), 'traced')
    // These packages are in CommonJS, and get chunks of their own.
    const flags = [...asModule, banner, '--splitting']
    assert.equal(await runBundled(project, 'collector', flags, String(await freePort())), 'traced')
  })
}

function testOtherLayouts(): void {
  test('a part goes to the package of a pnpm workspace, and into its bundle', async () => {
    const project = join(folder, 'workspace/app')
    const settings = 'packages: [app]\nvirtualStoreType: global\n'
    lay(dirname(project), { 'package.json': '{}', 'pnpm-workspace.yaml': settings })
    lay(project, {
      'package.json': '{ "type": "module" }',
      'libp2p.js': projectFiles['libp2p.js'] ?? '',
    })
    await run(project, 'pnpm', 'add', await prepare())
    await run(project, 'pnpm', 'exec', 'myelin', 'install', 'libp2p')
    assert.match(readFileSync(join(project, 'package.json'), 'utf8'), /"libp2p"/)
    assert.equal(await run(project, 'node', 'libp2p.js'), 'started')
    assert.equal(await runBundled(project, 'libp2p', [...asModule, banner]), 'started')
  })

  test('a part goes to a global installation of pnpm', async (t) => {
    t.after(() => remove(join(folder, 'workspace'), environment.PNPM_HOME))
    await run(folder, 'pnpm', 'add', '--global', await prepare())
    const myelin = join(environment.PNPM_HOME, 'bin/myelin')
    await run(folder, myelin, 'install', 'parquet')
    assert.match(await run(folder, myelin, 'install'), /^parquet +installed$/m)
  })
}

/** Resolves to the tarball. A hook of the file would have far less time for this than a test has. */
function prepare(): Promise<string> {
  preparing ??= packedPackage(folder).then(async (tarball) => {
    await run(folder, 'npm', 'install', '--prefix', 'tools', fromNpm('pnpm'), fromNpm('esbuild'))
    return tarball
  })
  return preparing
}

/** A project has tens of thousands of files, so the last test that needs it removes it within its own time limit. */
async function remove(...paths: string[]): Promise<void> {
  await run(tmpdir(), 'rm', '-rf', ...paths)
}

/** No package and no manifest lies above the bundle. */
async function runBundled(
  project: string,
  name: string,
  flags: readonly string[],
  ...words: string[]
): Promise<string> {
  const out = mkdtempSync(join(folder, 'bundle-'))
  await run(
    project,
    'esbuild',
    `${name}.js`,
    '--bundle',
    '--platform=node',
    `--outdir=${out}`,
    ...flags,
  )
  return await run(
    out,
    'node',
    `${name}.${flags.includes('--format=esm') ? 'mjs' : 'js'}`,
    ...words,
  )
}

async function run(cwd: string, program: string, ...words: string[]): Promise<string> {
  const { code, stdout, stderr } = await runTool(program, words, { cwd, environment, timeoutMs })
  assert.equal(
    code,
    0,
    `${program} ${words.join(' ')}\n${stdout.slice(-3000)}${stderr.slice(-3000)}`,
  )
  return stdout.trim()
}

function lay(project: string, files: Readonly<Record<string, string>>): void {
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(project, path)), { recursive: true })
    writeFileSync(join(project, path), text)
  }
}
