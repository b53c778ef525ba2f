// Names each package of which code is in Myelin's own files, for bills of materials, and lays its licence beside them.

import assert from 'node:assert/strict'
import { copyFileSync, existsSync, globSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import {
  bundledFile,
  type Lock,
  type LockedPackage,
} from '../../apps/cli/src/sbom/bill-of-materials.ts'
import { manifestsOf } from './licenses.ts'

/** How a bundler marks the code of a further package that pnpm has installed. */
const marker = /^\/\/#region \S*node_modules\/\.pnpm\/(@?[^@/]+)@([^_/]+)/gm

/** `modules` are the paths of all that went into the files in `target`. */
export function layBundled(target: string, modules: readonly string[], version: string): void {
  const lockPath = join(import.meta.dirname, '../../package-lock.json')
  const lock = Object.entries(JSON.parse(readFileSync(lockPath, 'utf8')).packages as Lock)
  const found = new Map<string, LockedPackage>()
  for (const module of modules.filter((path) => path.includes('node_modules') && existsSync(path)))
    for (const [, name = '', inner = ''] of readFileSync(module, 'utf8').matchAll(marker))
      found.set(`${name}-${inner}`, { name: name.replace('+', '/'), version: inner })
  mkdirSync(join(target, 'licenses'), { recursive: true })
  for (const [folder, manifest] of manifestsOf(modules)) {
    const { name = '', version = '', license = '' } = manifest
    const key = `${name.replace('/', '+')}-${version}`
    const [, { integrity } = {}] =
      lock.find(
        ([path, one]) => path.endsWith(`node_modules/${name}`) && one.version === version,
      ) ?? []
    assert.ok(integrity !== undefined, `${name} ${version} is not in the lock file; run npm ci`)
    found.set(key, { name, version, license, integrity })
    const [file] = globSync('{LICENSE,license}*', { cwd: folder })
    const copy = join(target, 'licenses', `${key}.txt`)
    if (file === undefined) writeFileSync(copy, `Licensed under ${license}.\n`)
    else copyFileSync(join(folder, file), copy)
  }
  const packages = [...found.keys()].sort().map((key) => found.get(key))
  writeFileSync(join(target, bundledFile), `${JSON.stringify({ version, packages }, null, 2)}\n`)
}
