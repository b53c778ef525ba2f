// Installs Myelin into empty folders as others do, from the tarball and from the address of a repository, and tries each on
// Node 24 and on this one: a program in JavaScript and strict TypeScript, mail, a group, the command.
//
//   npm run lab -- try-package

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdtempDisposableSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import {
  installBeside,
  installNode,
  installPackage,
  packageEnvironment,
} from '@myelin/fixtures/package/package-folder'
import { tryPackage } from '@myelin/fixtures/package/package-trial'
import { runTool } from '@myelin/testkit'

const root = resolve(import.meta.dirname, '..')
const older = await installNode(24)
assert(older !== undefined, 'Node 24 cannot be had here')

const forms = {
  tarball: installPackage,
  'git address': async (folder: string) => {
    writeFileSync(join(folder, 'package.json'), '{ "type": "module" }')
    // A repository of its own has the files as they are, also those that are not committed.
    using repository = mkdtempDisposableSync(join(tmpdir(), 'myelin-repository-'))
    const git = (...words: string[]) =>
      execFileSync('git', [`--git-dir=${repository.path}`, `--work-tree=${root}`, ...words], {
        cwd: root,
      })
    git('init', '--quiet')
    git('add', '--all')
    git('-c', 'user.name=trial', '-c', 'user.email=trial@example.org', 'commit', '-qm', 'trial')
    const words = ['install', '--no-audit', `git+file://${repository.path}`]
    const options = { cwd: folder, environment: packageEnvironment, timeoutMs: 600_000 }
    const { code, stderr } = await runTool('npm', words, options)
    return code === 0 ? undefined : stderr
  },
}

for (const [form, install] of Object.entries(forms)) {
  const folder = mkdtempSync(join(tmpdir(), 'myelin-trial-'))
  try {
    const startedMs = performance.now()
    const fault = await install(folder)
    assert.equal(fault, undefined, `${form}: ${fault}`)
    console.log(`${form}: installed in ${((performance.now() - startedMs) / 1000).toFixed(0)} s`)
    await installBeside(folder, '@types/node')
    for (const node of [older, process.execPath]) {
      await tryPackage(folder, node)
      const { stdout } = await runTool(node, ['--version'])
      console.log(`${form}: works on Node ${stdout.trim()}`)
    }
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
}
