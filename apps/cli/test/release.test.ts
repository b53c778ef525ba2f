// What a release contains beyond what imports show. Without one of these, a command fails only where it has no sources
// beside it.

import assert from 'node:assert/strict'
import { globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { test } from 'node:test'
import { ownVersion } from '@myelin/base'
import { optionalParts } from '@myelin/base/optional'
import { runTool, skipWithoutTool } from '@myelin/testkit'
import { tarGzip, zip } from '../../../scripts/release/archive.ts'
import {
  commandThreads,
  importedPackages,
  packagesByName,
  threads,
} from '../../../scripts/release/contents.ts'

const root = resolve(import.meta.dirname, '../../..')
const sources = new Map(
  globSync('{packages,features,integrations,runtime,apps,lab}/*/src/**/*.ts', {
    cwd: root,
    exclude: ['packages/testkit/**'],
  }).map((path) => [path, readFileSync(join(root, path), 'utf8')]),
)

/** What the first group of the pattern matches in any source, sorted. */
function found(pattern: RegExp): string[] {
  const all = [...sources.values()].flatMap((text) => [...text.matchAll(pattern)])
  return [...new Set(all.map(([, name = '']) => name))].sort()
}

test('the library has the version of the manifest', () => {
  assert.equal(ownVersion(), JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')).version)
})

test('a release has every thread that the sources start', () => {
  assert.deepEqual(found(/startThread\('([^']+)'/g), Object.keys(threads).sort())
  for (const [name, path] of Object.entries(threads)) assert.ok(sources.has(path), name)
  assert.deepEqual(
    commandThreads.filter((name) => !(name in threads)),
    [],
  )
  const starters = [...sources].filter(([, text]) => /new Worker\(/.test(text))
  assert.deepEqual(
    starters.map(([path]) => path.replaceAll('\\', '/')),
    ['packages/base/src/own-thread.ts'],
    'a thread that startThread does not start cannot run in an executable',
  )
})

test('a release has every package that the sources look up by name', () => {
  const names = [
    ...found(/import\.meta\.resolve\('([^']+)'\)/g),
    ...found(/createRequire\(import\.meta\.url\)\('([^']+)'\)/g),
    ...found(/specifier = '(@cedar-policy\/[^/']+|node-seal)/g),
    ...found(/'(@opentelemetry\/[^']+)'/g),
  ]
  assert.ok(names.length > 4)
  assert.deepEqual(
    names.filter((name) => ![...packagesByName, ...importedPackages].includes(name)),
    [],
  )
})

test('optional packages are imported only where a bundler accepts that they are absent', () => {
  const names = Object.values(optionalParts).flatMap((part) => Object.keys(part))
  const specifier = `'(?:${names.join('|')})['/]`
  const importers = (pattern: string): string[] =>
    [...sources]
      .filter(([, text]) => new RegExp(pattern, 'm').test(text))
      .map(([path]) => path.replaceAll('\\', '/'))
  assert.deepEqual(importers(`(?<!typeof )\\bimport\\(\\s*${specifier}`), [])
  // Only `withSdk` and the entry points for A2A and the AI SDK lead to those that import an SDK.
  const statically = importers(`^(?:import|export) (?!type )[^'=(]+ from ${specifier}`)
  assert.deepEqual(
    statically.filter((path) => !/^(?:features\/a2a|runtime\/ai-sdk)\//.test(path)),
    [],
  )
})

test('processes of the command are started in one way', () => {
  const starters = [...sources].filter(([, text]) => /process\.execPath/.test(text))
  assert.deepEqual(
    starters.map(([path]) => path.replaceAll('\\', '/')),
    ['packages/command/src/own-program.ts'],
    'an executable has no script that Node.js could be given',
  )
})

test('others open the archives, and programs stay executable', {
  skip: skipWithoutTool('python3'),
}, async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'myelin-archive-'))
  t.after(() => rmSync(folder, { recursive: true }))
  const files = [
    { path: 'myelin/run', content: Buffer.from('#!/bin/sh\n'.repeat(200)), isProgram: true },
    { path: 'myelin/é.txt', content: Buffer.alloc(0) },
  ]
  writeFileSync(join(folder, 'a.zip'), zip(files))
  writeFileSync(join(folder, 'a.tar.gz'), await tarGzip(files))
  const script = `
import json, sys, tarfile, zipfile
ours = zipfile.ZipFile(sys.argv[1])
assert ours.testzip() is None
listed = [[one.filename, one.file_size, one.external_attr >> 16 & 0o777] for one in ours.infolist()]
assert listed == [[one.name, one.size, one.mode] for one in tarfile.open(sys.argv[2])]
print(json.dumps(listed))`
  const words = ['-c', script, join(folder, 'a.zip'), join(folder, 'a.tar.gz')]
  const { code, stdout, stderr } = await runTool('python3', words)
  assert.equal(code, 0, stderr)
  assert.deepEqual(JSON.parse(stdout), [
    ['myelin/run', 2000, 0o755],
    ['myelin/é.txt', 0, 0o644],
  ])
})
