// Lays the workspaces into dist/package, as the one package `myelin` that others install: their modules joined into few
// files, their types as they are, but for relative imports between them. `npm run package` packs it as a tarball then.
// Whoever installs from git has npm start this too, by `prepare`, which does nothing at the `npm ci` of a checkout: only
// where npm packs is npm_package_resolved set.

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { copyFileSync, cpSync, globSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { basename, dirname, join, posix, resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import { outlineOf } from './api/outline.ts'
import { StabilityTags } from './api/tags.ts'
import { bundlePackage, isContained } from './bundle.ts'
import { layScripts } from './bundle-scripts.ts'
import { layManual, withInstalledPaths } from './docs/packed-manual.ts'
import { packagePath } from './layers/workspaces.ts'
import { layBundled } from './release/bundled.ts'
import { refuseOtherRuntimes } from './release/other-runtimes.ts'

interface Manifest {
  readonly name: string
  readonly version: string
  readonly exports: Readonly<Record<string, { readonly default: string; readonly types: string }>>
  readonly imports?: Readonly<Record<string, { readonly default: string }>>
  readonly dependencies?: Readonly<Record<string, string>>
  readonly peerDependencies?: Readonly<Record<string, string>>
}

const root = resolve(import.meta.dirname, '..')
const target = join(root, 'dist', 'package')
/** Types of Node's modules and of `using`, which a program's own settings may leave out. */
const typeHeader = '/// <reference types="node" />\n/// <reference lib="esnext.disposable" />\n'
const relativeImport = /\b(?:from |import |import\()['"](\.[^'"]+)\.[jt]s['"]/gm

await layPackage()

async function layPackage(): Promise<void> {
  process.chdir(root)
  const compiler = join('node_modules', '.bin', 'tsc')
  execFileSync(compiler, ['-b', 'apps/cli', 'runtime/api'], {
    stdio: ['ignore', 2, 2],
    shell: process.platform === 'win32',
  })
  const own = readManifest('.')
  const folders = globSync('{packages,features,integrations,runtime,apps}/*/package.json')
    .map(dirname)
    .sort()
  const workspaces = folders.map(readManifest)
  checkDependencies(own, workspaces)
  const places = new Map(folders.flatMap((folder) => placesOf(folder)))
  layBundled(target, await bundlePackage(target), own.version)
  const tags = new StabilityTags(outlineOf(root))
  assert.deepEqual(tags.lacking(), [], 'scripts/api/stability.ts marks members that are not there')
  // Only the declarations that an entry point leads to: each file takes a block of the disk.
  const reached = new Set(['api/index.d.ts'])
  for (const [name, { types }] of Object.entries(own.exports))
    if (name !== '.') reached.add(types.replace('./dist/package/', ''))
  for (const path of reached) {
    const text = layTypes(packagePath(path.replace('/', '/dist/')), path, { places, tags })
    for (const [, name] of text.replace(/\/\*\*[\s\S]*?\*\//g, '').matchAll(relativeImport))
      reached.add(posix.join(posix.dirname(path), `${name}.d.ts`))
  }
  await layEntry(own.version)
  for (const { types } of Object.values(own.exports))
    writeFileSync(types, typeHeader + readFileSync(types, 'utf8'))
  await layManifest(workspaces)
  layManual(root, target)
}

/**
 * The repository's own without what only the repository needs; an install script among it would ask for consent. Optional
 * packages stand only in `peerDependenciesMeta`. pnpm and Yarn then link those that the project has, and npm resolves none of
 * them: with any range, even `*`, their own peer dependencies could conflict with the project.
 */
async function layManifest(workspaces: readonly Manifest[]): Promise<void> {
  const isForUsers = (key: string) =>
    !/^(@myelin.source|allowScripts|devDep.*|files|private|scripts|workspaces)$/.test(key)
  const text = readFileSync('package.json', 'utf8').replaceAll('./dist/package/', './')
  const manifest = JSON.parse(text, (key, value) => (isForUsers(key) ? value : undefined))
  for (const name of workspaces.flatMap((one) => Object.keys(one.peerDependencies ?? {})))
    manifest.peerDependenciesMeta[name] = { optional: true }
  refuseOtherRuntimes(target, manifest.exports)
  manifest.imports = await layScripts(target, manifest.version)
  writeFileSync(join(target, 'package.json'), `${JSON.stringify(manifest, null, 2)}\n`)
  copyFileSync('LICENSE', join(target, 'LICENSE'))
  cpSync('packages/authority/contracts', join(target, 'contracts'), { recursive: true })
}

/** By the names of others and by its own, where the modules of a workspace lie in the package. */
function placesOf(folder: string): (readonly [name: string, place: string])[] {
  const { name, exports, imports = {} } = readManifest(folder)
  const place = (path: string) => posix.join(basename(folder), path.replace('./dist/', ''))
  return [
    ...Object.entries(exports).map(
      ([key, one]) => [name + key.slice(1), place(one.default)] as const,
    ),
    ...Object.entries(imports).map(([key, one]) => [name + key, place(one.default)] as const),
  ]
}

function layTypes(
  from: string,
  to: string,
  { places, tags }: { readonly places: ReadonlyMap<string, string>; readonly tags: StabilityTags },
): string {
  const [workspace] = to.split('/')
  const relativePath = (name: string) => {
    const place = places.get(name.startsWith('#') ? `@myelin/${workspace}${name}` : name)
    assert(place !== undefined, `${from} imports ${name}, which no workspace exports`)
    return posix.relative(posix.dirname(to), place).replace(/^(?!\.)/, './')
  }
  const text = withInstalledPaths(tags.tagged(resolve(from), readFileSync(from, 'utf8')))
    .replace(/^\/\/# sourceMappingURL=.*\n?/m, '')
    .replace(
      /\b(from |import |import\()(['"])(@myelin\/[^'"]+|#[a-z]+)\2/g,
      (_, word, quote, name) => word + quote + relativePath(name) + quote,
    )
    // Packages that are optional, or bring no types, may be absent where a program is compiled.
    .replace(/^import .* from '(?![.]|node:)/gm, '// @ts-ignore\n$&')
    // Older versions of @types/node lack node:ffi and some functions of node:crypto.
    .replace(/^(?! *\/?\*).*['"]node:(?:ffi|crypto)['"]/gm, '// @ts-ignore\n$&')
  mkdirSync(join(target, dirname(to)), { recursive: true })
  writeFileSync(join(target, to), text)
  return text
}

/**
 * What `import 'myelin'` loads: the check of the runtime comes first, as on an old Node the other modules do not link. The code
 * behind a function loads at its first call, so a program that attaches loads no agent. Bundlers get `node.mjs` instead.
 */
async function layEntry(version: string): Promise<void> {
  const load = (name: string): Promise<object> =>
    import(pathToFileURL(join(target, `${name}.mjs`)).href)
  const [all, values] = [await load('node'), await load('values')]
  const files: Readonly<Record<string, string>> = {
    attachAgent: 'attach-agent',
    createAgent: 'create-agent',
  }
  // By a name with the version, a program that outlives an upgrade fails at a first call, and mixes no releases.
  const fileOf = (name: string): string => {
    const file = files[name] ?? 'node'
    const pinned = `${file}-${version}.mjs`
    writeFileSync(join(target, pinned), `export * from "./${file}.mjs";\n`)
    return pinned
  }
  const names = Object.keys(all).filter((name) => name in values)
  const lazy = Object.entries(all).filter(([name]) => !names.includes(name))
  for (const [name, value] of lazy)
    assert.match(
      String(value),
      /^(?:async )?function/,
      `${name} belongs in runtime/api/src/values.ts`,
    )
  const lines = [
    `import { createRequire } from 'node:module'`,
    `import { runtimeFault } from './node-version.mjs'`,
    `const fault = runtimeFault(process.versions)`,
    `if (fault !== undefined) throw new Error(\`myelin: \${fault}\`)`,
    `const require = createRequire(import.meta.url)`,
    `export const { ${names.join(', ')} } = require('./values.mjs')`,
    ...lazy.map(
      ([name]) =>
        `export function ${name}(...given) { return require('./${fileOf(name)}').${name}(...given) }`,
    ),
  ]
  writeFileSync(join(target, 'index.mjs'), `${lines.join('\n')}\n`)
  // The compiler can write an inferred type into a program's declarations only if it has loaded an entry point with that name.
  const loaded = ['base', 'fabric', 'feature', 'identity', 'vault', 'wire'].map(
    (name) => `import type {} from './api/${name}.js'\n`,
  )
  writeFileSync(join(target, 'index.d.ts'), `${loaded.join('')}export * from './api/index.js'\n`)
}

/** The package needs what its workspaces need, from the same versions on. */
function checkDependencies(own: Manifest, workspaces: readonly Manifest[]): void {
  const needed = workspaces.flatMap((one) => Object.entries(one.dependencies ?? {}))
  const isNeeded = (name: string) => !name.startsWith('@myelin/') && !isContained(name)
  for (const [name, version] of needed.filter(([one]) => isNeeded(one)))
    assert.equal(
      own.dependencies?.[name]?.replace(/^[~^]/, ''),
      version,
      `package.json: dependencies: ${name}`,
    )
}

function readManifest(folder: string): Manifest {
  return JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')) as Manifest
}
