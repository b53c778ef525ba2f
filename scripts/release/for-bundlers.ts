// Rewrites the modules of the package so that a user's bundler needs no settings for them, whichever optional packages are
// installed. Bundlers fail on an import that they cannot resolve, unless it is a dynamic one inside `try`. No module gains
// a top-level await, which would rule out CommonJS.

import assert from 'node:assert/strict'
import { optionalParts, type PartName } from '../../packages/base/src/optional/parts.ts'

/** The code of each module, by the name of its file. */
export type Modules = Map<string, string>

/** They load add-ons or WebAssembly from their own folders, so they cannot run in a bundle. */
const unbundledParts: readonly PartName[] = ['cedar', 'gpu', 'inference', 'quic', 'scores']
const staticImport = /^(?:import|export) (?:(.+) from )?"([^"]+)";$/gm
const dynamicImport = /(?<![\w.$])import\("([^"]+)"\)/g
const computedImport = /(?<![\w.$]|^\s*(?:async )?)import\((?=\w)/gm
const ignored = '/* webpackIgnore: true */ /* @vite-ignore */'

export function guardOptionalImports(modules: Modules): void {
  const imports = new Map(
    [...modules].map(([file, code]) => [
      `./${file}`,
      [...code.matchAll(staticImport)].map(([, , name = '']) => name),
    ]),
  )
  const shared = new Set([...imports.values()].flat())
  const deferred = new Set<string>()
  const rewrite = (call: string, name: string): string => {
    const part = partOf(name)
    if (part !== undefined) return unbundledParts.includes(part) ? hidden(name) : guarded(name)
    const reached = new Set([name])
    for (const one of reached) for (const next of imports.get(one) ?? []) reached.add(next)
    const needing = [...reached].filter((one) => imports.get(one)?.some(partOf))
    if (needing.length === 0) return call
    // An entry point may import these modules too, so their imports have to stay static.
    if (needing.some((one) => shared.has(one))) return hidden(name)
    deferred.add(name.slice(2))
    return `import("${packagesFile(name)}").then(({ load }) => load()).then(() => ${call})`
  }
  for (const [file, code] of modules)
    modules.set(
      file,
      code.replace(computedImport, `import(${ignored} `).replace(dynamicImport, rewrite),
    )
  for (const file of deferred) deferImports(modules, file)
}

/** Gives `startThread` the whole code of a thread, for where its file is absent. */
export function embedThread(modules: Modules, name: string, thread: string): void {
  const call = `startThread("${name}", import.meta.url,`
  const [file, code] = [...modules].find(([, text]) => text.includes(call)) ?? []
  assert.ok(file !== undefined && code !== undefined, `no module starts the thread ${name}`)
  const from = `{ url: import.meta.url, code: ${JSON.stringify(thread)} }`
  modules.set(
    file,
    code.replace(call, () => `startThread("${name}", ${from},`),
  )
}

/** The module takes its optional packages from a second one, which has loaded them before. */
function deferImports(modules: Modules, file: string): void {
  const loads: string[] = []
  const code = (modules.get(file) ?? '').replace(
    staticImport,
    (line, names: string, name: string) => {
      if (partOf(name) === undefined) return line
      assert.ok(line.startsWith('import {'), `${file} may import ${name} only by names`)
      return `const ${names.replaceAll(' as ', ': ')} = optionalPackages[${loads.push(guarded(name)) - 1}];`
    },
  )
  modules.set(file, `import { optionalPackages } from "./${packagesFile(file)}";\n${code}`)
  modules.set(
    packagesFile(file),
    `export let optionalPackages;\nexport async function load() {\n\toptionalPackages = await Promise.all([\n\t\t${loads.join(',\n\t\t')}\n\t]);\n}\n`,
  )
}

function packagesFile(file: string): string {
  return file.replace(/\.mjs$/, '-packages.mjs')
}

function partOf(imported: string): PartName | undefined {
  const name = /^(?:@[^/]+\/)?[^/]+/.exec(imported)?.[0] ?? ''
  return (Object.keys(optionalParts) as PartName[]).find((part) => name in optionalParts[part])
}

/** Bundled if it is installed. */
function guarded(name: string): string {
  return `(async () => { try { return await import(/* turbopackOptional: true */ "${name}"); } catch (error) { throw error; } })()`
}

/** Never bundled. */
function hidden(name: string): string {
  return `import(${ignored} ["${name}"].join())`
}
