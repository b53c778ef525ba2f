// Fails when a package depends on one that does not stand above it in layers.json, when its tsconfig
// references differ from its dependencies, when a pure package's source imports what only shells may, or
// when something reaches into a feature (layers/features.ts) or into the tests of another package
// (layers/test-folders.ts), or when a package breaks the rules of its folder (layers/placement.ts).

import { globSync, readFileSync } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'
import { featureFaults } from './layers/features.ts'
import { placementFaults } from './layers/placement.ts'
import { testFolderFaults } from './layers/test-folders.ts'
import { packagePath } from './layers/workspaces.ts'

interface Manifest {
  readonly name: string
  readonly exports?: Readonly<Record<string, unknown>>
  readonly dependencies?: Readonly<Record<string, string>>
}

const root = resolve(import.meta.dirname, '..')
const scope = '@myelin/'

/** Packages that are pure: their sources import no sockets, no disk, no processes. */
const purePackages = [
  'base',
  'wire',
  'crypto',
  'identity',
  'session',
  'guard',
  'overlay',
  'htx',
  'onion',
  'dark',
  'mix',
  'privacy',
  'consensus',
  'dtn',
  'groups',
  'assistants',
  'connections',
  'mail',
  'fabric',
  'datagrams',
  'nat',
  'claims',
  'cluster',
  'vault',
  'tables',
  'learning',
]
const shellModules =
  /from '(node:(?:net|fs|fs\/promises|dgram|child_process|tls|http|https|os|timers[^']*))'/g
/** The files that may: the real implementations of base's ports, and of the port `Table`. */
const shellFiles = [
  'packages/base/src/optional/versions.ts',
  'packages/base/src/own-thread.ts',
  'packages/base/src/process-state.ts',
  ...['file-rules', 'http-server', 'system', 'system-clock', 'work-thread', 'young-garbage'].map(
    (name) => `packages/base/src/${name}.ts`,
  ),
  'features/tables/src/table-file.ts',
  'features/tables/src/table-of-rows.ts',
  'features/tables/src/workbook-table.ts',
  'features/learning/src/transfer/unnamed-file.ts',
  'features/learning/src/tables/training/row-store.ts',
]

const faults = [
  ...checkOrder(),
  ...checkPlacement(),
  ...checkReferences(),
  ...checkPurity(),
  ...checkFeatures(),
  ...checkTestFolders(),
]
for (const fault of faults) console.error(`layers: ${fault}`)
if (faults.length > 0) process.exit(1)
console.log('layers: every arrow points up')

function* checkOrder(): Generator<string> {
  const { layers, beside } = readJson<{ layers: string[]; beside: string[] }>('layers.json')
  for (const path of globSync('{packages,features,integrations,runtime}/*/package.json', {
    cwd: root,
  })) {
    const manifest = readJson<Manifest>(path)
    const name = manifest.name.slice(scope.length)
    if (beside.includes(name)) continue
    const position = layers.indexOf(name)
    if (position < 0) yield `${name} is not in layers.json`
    for (const dependency of ownDependencies(manifest)) {
      const above = layers.indexOf(dependency)
      if (above < 0 || above >= position) yield `${name} must not depend on ${dependency}`
    }
  }
}

function checkPlacement(): Iterable<string> {
  const paths = globSync('{packages,features,integrations,runtime,apps,lab}/*/package.json', {
    cwd: root,
  })
  const packages = paths.map((path) => {
    const manifest = readJson<Manifest>(path)
    return {
      name: manifest.name.slice(scope.length),
      folder: dirname(dirname(path)),
      declaresFeature: manifest.exports?.['./feature'] !== undefined,
      dependencies: ownDependencies(manifest),
    }
  })
  return placementFaults(packages)
}

function* checkReferences(): Generator<string> {
  for (const path of globSync('{packages,features,integrations,runtime,apps,lab}/*/package.json', {
    cwd: root,
  })) {
    const manifest = readJson<Manifest>(path)
    const folder = path.slice(0, -'/package.json'.length)
    // It is not built: tsconfig.tests.json checks it with the tests.
    if (manifest.name === '@myelin/fixtures') continue
    const config = readJson<{ references?: { path: string }[] }>(`${folder}/tsconfig.json`)
    const referenced = (config.references ?? []).map((entry) => entry.path.split('/').at(-1)).sort()
    const expected = ownDependencies(manifest).sort()
    if (referenced.join() !== expected.join()) {
      yield `${folder}/tsconfig.json references [${referenced}], package.json depends on [${expected}]`
    }
  }
}

function* checkPurity(): Generator<string> {
  for (const name of purePackages) {
    for (const path of globSync(packagePath(`${name}/src/**/*.ts`), { cwd: root })) {
      // A feature's shell stands beside its pure core, and so does the store of mail.
      if (shellFiles.includes(path) || /\/src\/feature\/|\/mail\/src\/store\//.test(path)) continue
      // The samples in comments are programs of users, which may read files and clocks.
      const source = readFileSync(join(root, path), 'utf8').replace(/^ \* .*$/gm, '')
      for (const match of source.matchAll(shellModules))
        yield `${path} imports ${match[1]}: take a port`
      if (/\bMath\.random\b/.test(source)) yield `${path} uses Math.random: take a Random`
      if (/\bDate\.now\b|\bnew Date\(\)|\bperformance\.now\b/.test(source))
        yield `${path} reads a clock: take a Clock`
      if (/\bset(?:Timeout|Interval|Immediate)\(/.test(source))
        yield `${path} sets a timer: take a Clock`
    }
  }
}

function checkFeatures(): Iterable<string> {
  const sources = readSources(
    globSync('{packages,features,integrations,runtime,apps,lab}/*/src/**/*.ts', { cwd: root }),
  )
  const manifests = globSync('{packages,features,integrations,runtime,lab}/*/package.json', {
    cwd: root,
  }).map(readJson<Manifest>)
  const entries = manifests.map(
    ({ name, exports = {} }) => [name.slice(scope.length), Object.keys(exports)] as const,
  )
  return featureFaults(sources, new Map(entries))
}

function checkTestFolders(): Iterable<string> {
  const paths = globSync(
    '{apps,examples,lab,packages,features,integrations,runtime,scripts,sdks}/**/*.{ts,mts,js,mjs}',
    {
      cwd: root,
      exclude: (path) => ['dist', 'node_modules'].includes(basename(path)),
    },
  )
  return testFolderFaults(readSources(paths))
}

function readSources(paths: readonly string[]): ReadonlyMap<string, string> {
  return new Map(
    paths.map((path) => [path.replaceAll('\\', '/'), readFileSync(join(root, path), 'utf8')]),
  )
}

function ownDependencies(manifest: Manifest): string[] {
  return Object.keys(manifest.dependencies ?? {})
    .filter((name) => name.startsWith(scope))
    .map((name) => name.slice(scope.length))
}

function readJson<Value>(path: string): Value {
  return JSON.parse(readFileSync(join(root, path), 'utf8')) as Value
}
