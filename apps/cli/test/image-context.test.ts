// The files that the builder of the container image gets. "npm run lab -- containers" builds it.

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { cpSync, globSync, mkdtempDisposableSync, readFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { test } from 'node:test'
import { verifies } from '@myelin/testkit'
import { layManual } from '../../../scripts/docs/packed-manual.ts'

const deploy = resolve(import.meta.dirname, '../../../deploy')

const patterns = readFileSync(join(deploy, 'Dockerfile.dockerignore'), 'utf8')
  .split('\n')
  .filter((line) => line !== '' && !line.startsWith('#'))

/** As Docker reads it: the last pattern that matches decides, for a file or a folder above it. */
function isSent(file: string): boolean {
  let isIgnored = false
  for (const pattern of patterns) {
    const parts = pattern.replace('!', '').replaceAll('.', '\\.').split('**/')
    const matching = parts.map((part) => part.replaceAll('*', '[^/]*')).join('(?:.*/)?')
    if (new RegExp(`^${matching}(?:/|$)`).test(file)) isIgnored = !pattern.startsWith('!')
  }
  return !isIgnored
}

test('no key gets into the image, and everything does that it is built from', () => {
  verifies('R186')
  for (const file of [
    '.myelin/agent.key',
    'alice/agent.key',
    'alice/trust.json',
    'apps/.myelin/trust.json',
    'runtime/node/myelin.toml',
    'apps/cli/edge.pem',
    'ca/register.db',
    'deploy/secrets/token-pin',
    '.git/config',
    'runtime/node/node_modules/x/index.js',
    'runtime/node/tsconfig.tsbuildinfo',
  ])
    assert.ok(!isSent(file), file)
  const root = join(deploy, '..')
  const built = globSync(
    [
      '{apps,lab,packages,features,integrations,runtime}/*/{package.json,tsconfig.json,src/**/*.ts}',
    ],
    {
      cwd: root,
    },
  )
  assert.ok(built.length > 500)
  // The scripts that bundle the package read some of these.
  const manifests = globSync('{layers,package,package-lock,tsconfig.base}.json', { cwd: root })
  assert.equal(manifests.length, 4)
  for (const file of [...built, ...manifests]) assert.ok(isSent(file), file)
})

test('the builder of the image packs the same manual as a clone', () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'myelin-context-'))
  const root = join(deploy, '..')
  const files = execFileSync('git', ['ls-files'], { cwd: root, encoding: 'utf8' }).split('\n')
  // The sources are only mentioned, and would take long to copy.
  for (const file of files.filter((one) => /^[^.]+$|\.(?!ts$)\w+$/.test(one) && isSent(one)))
    cpSync(join(root, file), join(folder.path, 'context', file))
  const manualOf = (from: string, to: string) => {
    layManual(from, to)
    const laid = globSync('**/*.*', { cwd: to }).sort()
    return laid.map((file) => [file, readFileSync(join(to, file), 'latin1')])
  }
  const whole = manualOf(root, join(folder.path, 'whole'))
  assert.ok(whole.length > 100)
  assert.deepEqual(manualOf(join(folder.path, 'context'), join(folder.path, 'sent')), whole)
})
