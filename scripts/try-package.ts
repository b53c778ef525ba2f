// Installs Myelin from the address of a repository, and tries it: a program in JavaScript and
// strict TypeScript, mail, a group, the command. apps/cli/test/package.e2e.test.ts does the same with the tarball.
//
//   npm run lab -- try-package

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { installBeside, packageEnvironment } from '@myelin/fixtures/package/package-folder'
import { tryPackage } from '@myelin/fixtures/package/package-trial'
import { runTool } from '@myelin/testkit'

const root = resolve(import.meta.dirname, '..')

using folder = mkdtempDisposableSync(join(tmpdir(), 'myelin-trial-'))
const startedMs = performance.now()
await installFromGit(folder.path)
console.log(`installed in ${((performance.now() - startedMs) / 1000).toFixed(0)} s`)
await installBeside(folder.path, '@types/node')
await tryPackage(folder.path)
console.log(`works on Node ${process.version}`)

async function installFromGit(project: string): Promise<void> {
  writeFileSync(join(project, 'package.json'), '{ "type": "module" }')
  // A repository of its own has the files as they are, also those that are not committed.
  using repository = mkdtempDisposableSync(join(tmpdir(), 'myelin-repository-'))
  const git = (...words: string[]): Buffer =>
    execFileSync('git', [`--git-dir=${repository.path}`, `--work-tree=${root}`, ...words], {
      cwd: root,
    })
  git('init', '--quiet')
  git('add', '--all')
  git('-c', 'user.name=trial', '-c', 'user.email=trial@example.org', 'commit', '-qm', 'trial')
  const words = ['install', '--no-audit', `git+file://${repository.path}`]
  const options = { cwd: project, environment: packageEnvironment, timeoutMs: 600_000 }
  const { code, stderr } = await runTool('npm', words, options)
  assert.equal(code, 0, stderr)
}
