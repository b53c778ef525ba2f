// Runs the files of a common start as scripts, because Node.js takes compiled code for a script, but not for a module.
// These files lie beside this module, and are imported as `#NAME` (scripts/bundle-scripts.ts).

import { CodeCache } from './code-cache.ts'
import { type ScriptHost, scriptOf } from './script-form.ts'

const { createRequire } = process.getBuiltinModule('node:module')
const { join } = process.getBuiltinModule('node:path')

const loaded = new Map<string, unknown>()
let cache: CodeCache | undefined
let savesAtExit = false

const host: ScriptHost = {
  load: (name) =>
    name.startsWith('#')
      ? run(name)
      : (process.getBuiltinModule(name) ?? createRequire(import.meta.url)(name)),
  import: (name) => (name.startsWith('#') ? Promise.resolve(name).then(run) : import(name)),
  meta: import.meta,
}

/** Returns the exports of `#NAME`, which runs once. */
export function run(name: string): unknown {
  const known = loaded.get(name)
  if (known !== undefined) return known
  cache ??= new CodeCache(process.env)
  const script = cache.compile(join(import.meta.dirname, `${name.slice(1)}.mjs`), scriptOf)
  if (cache.isStale && !savesAtExit) {
    savesAtExit = true
    process.once('exit', () => cache?.save())
  }
  const exports = (script.runInThisContext() as (host: ScriptHost) => unknown)(host)
  loaded.set(name, exports)
  return exports
}
