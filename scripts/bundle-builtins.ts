// Lets a bundle load a module of Node.js when one of its names is first used. An import loads the module at once, and
// with it all that its getters hide: for node:http, that is the whole of fetch.

import { readFileSync } from 'node:fs'
import type { Plugin } from 'rolldown'

const prefix = '\0lazy:'
const helper = `${prefix}helper`
/** Its import shows which entry points other runtimes cannot link (release/other-runtimes.ts). */
const eager = 'node:sea'

/** Each name becomes a plain property at its first use, so later uses pass no proxy. */
const helperCode = `
  module.exports = (id) => Object.create(new Proxy({}, {
    get(_, name, known) {
      const value = process.getBuiltinModule(id)[name]
      Object.defineProperty(known, name, { value })
      return value
    },
  }))`

export const lazyBuiltins: Plugin = {
  name: 'lazy-builtins',
  resolveId: {
    filter: { id: /^(?:node:|\0lazy:)/ },
    handler(name, importer, { kind }) {
      if (name === helper) return helper
      const isLazy = kind === 'import-statement' && name !== eager && importsByName(importer, name)
      const id = isLazy ? `${prefix}${name}.cjs` : name
      return { id, external: !isLazy, moduleSideEffects: false }
    },
  },
  load: {
    filter: { id: /^\0lazy:/ },
    handler: (id) =>
      id === helper
        ? helperCode
        : `module.exports = require(${JSON.stringify(helper)})(${JSON.stringify(id.slice(prefix.length, -'.cjs'.length))})`,
  },
}

/** A default or a namespace needs the whole module. */
function importsByName(importer: string | undefined, name: string): boolean {
  if (importer === undefined || importer.startsWith('\0')) return false
  const whole = new RegExp(`^import (?!type |\\{)[^'"]*['"]${name}['"]`, 'm')
  return !whole.test(readFileSync(importer, 'utf8'))
}
