// Myelin as others get it: the tarball, installed into an empty folder, used by a program and by its command.

import assert from 'node:assert/strict'
import { existsSync, globSync, mkdtempSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { test } from 'node:test'
import { patientMs, runTool } from '@myelin/testkit'
import { installNode, installPackage, packageEnvironment } from './package-folder.ts'
import { checkHovers, checkInstalledLinks } from './package-texts.ts'
import { tryPackage } from './package-trial.ts'

const root = resolve(import.meta.dirname, '../../..')

test('the package installs from its tarball, and program and command run', {
  tags: ['slow'],
  timeout: patientMs(120_000),
}, async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'myelin-package-'))
  t.after(() => rmSync(folder, { recursive: true, force: true }))
  const skip = await installPackage(folder)
  if (skip !== undefined) return t.skip(skip)
  assert.ok(bytesOf(join(folder, 'node_modules')) < 26_000_000, 'it stays small')
  checkInstalledLinks(folder)
  await checkHovers(folder)
  await tryPackage(folder)
  const older = await installNode(24)
  if (older !== undefined) await tryPackage(folder, older)
  else t.diagnostic('Node 24 cannot be had here')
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

function bytesOf(folder: string): number {
  const files = globSync('**/*', { cwd: folder })
  return files.reduce((sum, path) => sum + statSync(join(folder, path)).size, 0)
}
