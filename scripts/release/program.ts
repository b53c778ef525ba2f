// Lays the command into a folder with all that it needs but Node.js: its code in few files, and beside it the packages that
// it looks up by name while it runs.

import { copyFileSync, cpSync, globSync, readFileSync, writeFileSync } from 'node:fs'
import { findPackageJSON } from 'node:module'
import { dirname, join, relative, resolve, sep } from 'node:path'
import type { Plugin } from 'rolldown'
import { bundleAlone, write } from '../bundle.ts'
import { copiedPackages, joinedPackages, packagesByName } from './contents.ts'
import { licensesOf, packageNames } from './licenses.ts'
import { fetchPackage, type Target } from './targets.ts'

const root = resolve(import.meta.dirname, '../..')
/** All optional packages can be found from this workspace. */
const workspace = join(root, 'runtime/agent')
const quic = '@chainsafe/libp2p-quic'

/** Parts that only some agents need, and that weigh as much as all others together. */
const large = ['@cedar-policy/cedar-wasm', quic].map((name) => `node_modules/${name}/`)

export interface ProgramFile {
  /** In the folder of the program, with `/` between folders. */
  readonly path: string
  readonly from: string
}

/** The files of a program that `layProgram` has laid, sorted. */
export function filesOf(folder: string): ProgramFile[] {
  const paths = globSync('**/*', { cwd: folder, withFileTypes: true })
    .filter((file) => file.isFile())
    .map((file) => join(file.parentPath, file.name))
  return paths.sort().map((from) => ({ path: relative(folder, from).replaceAll(sep, '/'), from }))
}

export function isLarge({ path }: ProgramFile): boolean {
  return large.some((one) => path.startsWith(one))
}

export interface Program {
  readonly folder: string
  readonly version: string
  /** The texts of all licences but our own. */
  readonly licenses: string
}

/** Lays what is the same on all systems. `folder` is emptied first. */
export async function layProgram(folder: string): Promise<Program> {
  const code = await bundleAlone(folder, packagesByName)
  const packages = join(folder, 'node_modules')
  const modules = [...code, ...(await joinPackages(packages))]
  for (const [name, files] of Object.entries(copiedPackages)) {
    const from = placeOf(name)
    modules.push(join(from, 'package.json'))
    const filter = (path: string) => !path.endsWith('.d.ts')
    for (const file of files)
      cpSync(join(from, file), join(packages, name, file), { recursive: true, filter })
  }
  const { version } = readManifest(root)
  // `myelin doctor` looks there for the packages that are part of the code.
  const bundleDependencies = packageNames(code)
  const manifest = { name: 'myelin', version, type: 'module', bundleDependencies }
  writeFileSync(join(folder, 'package.json'), JSON.stringify(manifest))
  return { folder, version, licenses: licensesOf(modules) }
}

/** The files for one system. They differ in the add-on for QUIC, and lack the package where the registry has no add-on. */
export function filesFor({ quic: platform }: Target, folder: string): ProgramFile[] {
  const files = filesOf(folder)
  const { version } = readManifest(placeOf(quic))
  const name = `libp2p-quic.${platform}.node`
  try {
    const from = join(fetchPackage(`${quic}-${platform}`, version), name)
    return [...files, { path: `node_modules/${quic}/${name}`, from }]
  } catch {
    console.warn(`release: no QUIC for ${platform}: the registry has no add-on ${version}`)
    return files.filter(({ path }) => !path.startsWith(`node_modules/${quic}/`))
  }
}

/** Each under its name, so that an import finds it. What they share is beside them. */
async function joinPackages(folder: string): Promise<readonly string[]> {
  const input = Object.fromEntries(joinedPackages.map((name) => [`${name}/index`, name]))
  // It loads the add-on from beside itself. The agent's own QUIC looks for it there, too.
  const native: Plugin = {
    name: 'native',
    resolveId: (name) => (name === './napi.js' ? { id: `${quic}/napi`, external: true } : null),
  }
  const options = { folder, cwd: workspace, isOutside: () => false, plugins: [native] }
  const modules = await write(input, { ...options, output: { minify: true } })
  for (const name of joinedPackages) {
    const exports = { '.': './index.mjs', './napi': './napi.js' }
    const manifest = { name, version: readManifest(placeOf(name)).version, type: 'module', exports }
    writeFileSync(join(folder, name, 'package.json'), JSON.stringify(manifest))
  }
  copyFileSync(join(placeOf(quic), 'dist/src/napi.js'), join(folder, quic, 'napi.js'))
  return [...modules.values()].flat()
}

function placeOf(name: string): string {
  const path = findPackageJSON(name, join(workspace, 'package.json'))
  if (path === undefined) throw new Error(`${name} is not installed; run: npm ci`)
  return dirname(path)
}

function readManifest(folder: string): { readonly version: string } {
  return JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'))
}
