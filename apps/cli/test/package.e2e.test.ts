// Myelin as others get it: the tarball, installed into an empty folder, used by a program and by its command.

import assert from 'node:assert/strict'
import { existsSync, globSync, mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { test } from 'node:test'
import {
  installBeside,
  installPackage,
  packageEnvironment,
} from '@myelin/fixtures/package/package-folder'
import { tryPackage } from '@myelin/fixtures/package/package-trial'
import { patientMs, runTool } from '@myelin/testkit'
import { checkLibraries } from './package-libraries.ts'
import { checkScripts } from './package-scripts.ts'
import { checkHovers, checkInstalledLinks } from './package-texts.ts'

const root = resolve(import.meta.dirname, '../../..')
/** Dependencies do not count, or the limit would reward copies of them, which npm cannot update. */
const ownBytesMax = 20_000_000

test('the package installs from its tarball, and program and command run', {
  tags: ['slow'],
  timeout: patientMs(180_000),
}, async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'myelin-package-'))
  t.after(() => rmSync(folder, { recursive: true, force: true }))
  const skip = await installPackage(folder)
  if (skip !== undefined) return t.skip(skip)
  const ownBytes = bytesOf(join(folder, 'node_modules/myelin'))
  assert.ok(ownBytes <= ownBytesMax, `Myelin's own files have ${ownBytes} bytes`)
  for (const name of ['Grants.sol', 'Grants.bin'])
    assert.ok(existsSync(join(folder, 'node_modules/myelin/contracts', name)), name)
  await checkBill(folder)
  await checkLibraries(folder)
  await checkScripts(folder)
  await checkOtherRuntimes(folder)
  await checkOptionalPart(folder)
  await installBeside(folder, '@types/node')
  checkInstalledLinks(folder)
  await checkHovers(folder)
  await tryPackage(folder)
})

test('npm runs the command of a checkout in the folder where it was called', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'myelin-called-'))
  t.after(() => rmSync(folder, { recursive: true, force: true }))
  const environment = packageEnvironment
  const words = ['--prefix', root, 'run', '-s', 'myelin', '--', 'init']
  const { code, stderr } = await runTool('npm', words, { cwd: folder, environment })
  assert.equal(code, 0, stderr)
  assert.ok(existsSync(join(folder, 'myelin.toml')))
})

async function myelin(cwd: string, folder: string, ...words: string[]) {
  const environment = { ...packageEnvironment, npm_config_prefer_offline: 'true' }
  return await runTool(join(folder, 'node_modules/.bin/myelin'), words, { cwd, environment })
}

/** Node.js takes their conditions and reports their versions. */
async function checkOtherRuntimes(cwd: string): Promise<void> {
  for (const name of ['Bun', 'Deno'])
    for (const line of ["{ createAgent } from 'myelin'", "{ tcp } from 'myelin/transport'"]) {
      const key = name.toLowerCase()
      const words = [
        `--conditions=${key}`,
        `--import=data:text/javascript,process.versions.${key}='1'`,
      ]
      const program = ['--input-type=module', '-e', `import ${line}`]
      const { stderr } = await runTool(process.execPath, [...words, ...program], { cwd })
      assert.match(stderr, new RegExp(`^Error: myelin: ${name} cannot run Myelin; use Node`, 'm'))
    }
}

async function checkBill(folder: string): Promise<void> {
  const { stdout, stderr } = await myelin(folder, folder, 'sbom')
  const listed = JSON.parse(stdout).packages.map(
    (one: Record<string, string>) => `${one.name} ${one.versionInfo}`,
  )
  // The MCP server brings it inside its own files.
  assert.match(listed.join('\n'), /^ajv 8\./m)
  assert.match(listed.join('\n'), /^@noble\/post-quantum \d/m)
  for (const inside of ['zod', '@modelcontextprotocol/server']) {
    const place = join('node_modules', inside)
    const { name, version } = JSON.parse(readFileSync(join(root, place, 'package.json'), 'utf8'))
    assert.ok(listed.includes(`${name} ${version}`), `${name} ${version} ${stderr}`)
  }
}

/** The command runs in another folder than its project. */
async function checkOptionalPart(folder: string): Promise<void> {
  const run = (...words: string[]) => myelin(tmpdir(), folder, ...words)
  assert.match((await run('install')).stdout, /^parquet +missing$/m)
  const installed = await run('install', 'parquet')
  assert.equal(installed.code, 0, installed.stderr)
  assert.match((await run('install')).stdout, /^parquet +installed$/m)
}

/** The files of a package, without its dependencies. The size of a directory depends on the file system. */
function bytesOf(folder: string): number {
  return globSync('**/*', { cwd: folder, exclude: ['node_modules'] })
    .map((path) => statSync(join(folder, path)))
    .reduce((sum, entry) => sum + (entry.isFile() ? entry.size : 0), 0)
}
