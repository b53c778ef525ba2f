// Which packages are in a program, and under which licences.

import { readdirSync, readFileSync } from 'node:fs'
import { findPackageJSON } from 'node:module'
import { dirname, join } from 'node:path'
import { fetchPackage, targets } from './targets.ts'

interface Manifest {
  readonly name?: string
  readonly version?: string
  readonly license?: string
  readonly dependencies?: Readonly<Record<string, string>>
  readonly repository?: string | { readonly url: string }
}

const library =
  'libatomic.so.1 (Linux only)\nGPL-3.0-only WITH GCC-exception-3.1\nhttps://gcc.gnu.org'

/** The names of the packages to which these modules belong, and of those that they need: some hold only types. */
export function packageNames(modules: readonly string[]): string[] {
  const manifests = [...manifestsOf(modules).values()]
  const names = manifests.flatMap(({ name = '', dependencies = {} }) => [
    name,
    ...Object.keys(dependencies),
  ])
  return [...new Set(names)].sort()
}

/** The licences of Node.js, of the library beside it, and of all packages to which these modules belong. */
export function licensesOf(modules: readonly string[]): string {
  const [{ nodePackage }] = targets
  const node = join(fetchPackage(nodePackage, process.versions.node), 'LICENSE')
  const parts = [...manifestsOf(modules)].map(([folder, manifest]) => {
    const { name = '', version = '', license = '', repository } = manifest
    const source = typeof repository === 'string' ? repository : repository?.url
    const files = readdirSync(folder).filter((file) => /^(?:licen[cs]e|notice)/i.test(file))
    const texts = files.map((file) => readFileSync(join(folder, file), 'utf8').trim())
    return [`${name} ${version}`, license, source ?? '', ...texts].join('\n')
  })
  const all = [`Node.js\n${readFileSync(node, 'utf8').trim()}`, library, ...parts.sort()]
  return `${all.join(`\n\n${'='.repeat(80)}\n\n`)}\n`
}

/** By folder. A package may be there in several versions. */
export function manifestsOf(modules: readonly string[]): ReadonlyMap<string, Manifest> {
  const found = new Map<string, Manifest>()
  for (const module of modules.filter((one) => one.includes('node_modules'))) {
    const folder = packageFolder(module)
    if (!found.has(folder))
      found.set(folder, JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')))
  }
  return found
}

/** The first folder above `node_modules`, or the second if the package has a scope. */
function packageFolder(module: string): string {
  const [folder] = /^.*[\\/]node_modules[\\/](?:@[^\\/]+[\\/])?[^\\/]+/s.exec(module) ?? []
  return folder ?? dirname(findPackageJSON(module) ?? module)
}
