import assert from 'node:assert/strict'
import {
  globSync,
  mkdirSync,
  mkdtempDisposableSync,
  readFileSync,
  realpathSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { test } from 'node:test'
import { optionalParts } from '@myelin/base/optional'
import { isContained } from '../../../scripts/bundle.ts'
import { addCommandFor } from '../src/install/package-manager.ts'
import { withBundled } from '../src/sbom/bundled.ts'

const root = resolve(import.meta.dirname, '../../..')

test('users get exactly the tested MessagePack, because a patch of it refuses ordinary keys', () => {
  assert.ok(isContained('@msgpack/msgpack'))
})

test('the optional parts have every optional package from its tested version on, and no other', () => {
  const peers = globSync(
    join(root, '{packages,features,integrations,runtime}/*/package.json'),
  ).flatMap((path) => Object.entries(JSON.parse(readFileSync(path, 'utf8')).peerDependencies ?? {}))
  const listed = Object.values(optionalParts).flatMap((packages) => Object.entries(packages))
  const written = (entry: readonly unknown[]) => entry.join('@').replace('^', '')
  assert.deepEqual(new Set(listed.map(written)), new Set(peers.map(written)))
})

test('a part goes where this copy of Myelin finds it, by the package manager of that place', () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'myelin-install-'))
  const project = (name: string, ...files: string[]) => {
    mkdirSync(join(folder.path, name), { recursive: true })
    for (const file of files) writeFileSync(join(folder.path, name, file), '')
    return join(folder.path, name)
  }
  const own = 'node_modules/myelin/package.json'
  const npm = project('with npm', 'package.json')
  assert.deepEqual(addCommandFor(join(npm, own)), { cwd: npm, words: ['npm', 'install'] })
  const pnpm = project('pnpm', 'package.json', 'pnpm-lock.yaml')
  assert.deepEqual(addCommandFor(join(pnpm, 'node_modules/.pnpm/myelin@0.2.0', own)), {
    cwd: pnpm,
    words: ['pnpm', 'add'],
  })
  const { words } = addCommandFor(join(project('usr/lib'), own))
  assert.deepEqual(words, ['npm', 'install', '--global', '--prefix', join(folder.path, 'usr')])
  assert.throws(() => addCommandFor(join(folder.path, '_npx/1', own)), /cache of npx/)
})

test('with the shared store of pnpm, a part goes to the project that has called', () => {
  using folder = mkdtempDisposableSync(join(realpathSync(tmpdir()), 'myelin-install-'))
  const at = (path: string) => join(folder.path, path)
  const stored = at('store/v11/links/@/myelin/0.2.0/5f52/node_modules/myelin')
  mkdirSync(stored, { recursive: true })
  for (const name of ['global', 'workspace/app']) {
    mkdirSync(at(`${name}/node_modules`), { recursive: true })
    symlinkSync(stored, at(`${name}/node_modules/myelin`), 'junction')
    writeFileSync(at(`${name}/package.json`), '{ "dependencies": { "myelin": "*" } }')
  }
  for (const name of ['global', 'workspace']) writeFileSync(at(`${name}/pnpm-lock.yaml`), '')
  const from = (...callers: string[]) => addCommandFor(join(stored, 'package.json'), callers)
  const { cwd, words } = from(stored, at('workspace/app/src'))
  assert.deepEqual([cwd, words[0]], [at('workspace/app'), 'pnpm'])
  assert.equal(from(at('global/node_modules/myelin/main.mjs'), cwd).cwd, at('global'))
  assert.throws(() => from(stored, folder.path), /store of pnpm/)
})

test('a bill of materials says so when it lacks what is inside a copy of Myelin', () => {
  const warnings: string[] = []
  withBundled({ 'node_modules/myelin': { version: '0.1.0' } }, root, (text) => warnings.push(text))
  assert.match(warnings.join(), /^the packages inside myelin 0\.1\.0 are left out/)
})
